using System.CommandLine;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Operations.Queues;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Jobs;

/// <summary><c>barnabas jobs give-up</c>. It touches only jobs that keep failing, so a wrong offset cannot drop a good one.</summary>
internal sealed class GiveUpJobsVerb : Tool
{
    internal override string Name => "give-up";

    internal override string Summary => "Ends jobs that keep failing, as if a consumer had rejected them.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --group mailers --topic mail --all --dry-run",
        "--bootstrap-server localhost:9092 --group mailers --topic mail --records 0:17 2:40-45 --execute",
    ];

    internal override IEnumerable<Option> Options => [Group, Topic, Records, All, DryRun, Execute, .. Connection.All];

    private Connection Connection { get; } = Connection.ForChanging();

    private Option<string?> Group { get; } = Flags.Text("--group", "group", "The share group.");

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "The topic of the jobs.");

    private Option<string[]> Records { get; } = Flags.List("--records", "partition:offset", "The jobs, such as 0:17 2:40-45.");

    private Option<bool> All { get; } = Flags.Switch("--all", "Takes all jobs of the topic that keep failing.");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows the jobs that would be given up, and changes nothing.");

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Gives the jobs up.");

    internal override string? RightsOf(Invocation run) => "Read on the group and on the topic";

    internal override async Task<int> RunAsync(Invocation run)
    {
        string group = run.Require(Group);
        string topic = run.Require(Topic);
        run.RequireOneOf(Records, All);
        run.RequireOneOf(DryRun, Execute);
        List<(int Partition, (long, long) Offsets)> chosen = [.. run.All(Records).SelectMany(static text => text.Split(',')).Select(PlaceOf)];
        await using AdminClient admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        if (run.Has(All))
        {
            var unfinished = await FailingJobs.UnfinishedAsync(admin, group, run.Cancellation).ConfigureAwait(false);
            chosen.AddRange(unfinished.Where(one => one.Topic == topic).Select(static one => (one.Partition, FailingJobs.All)));
        }

        var report = new JobsReport(run, admin);
        foreach (var offsets in chosen.GroupBy(static place => place.Partition, static place => place.Offsets))
        {
            await report.AddAsync(group, new TopicPartition(topic, offsets.Key), offsets, run.Has(Execute)).ConfigureAwait(false);
        }

        report.Show();
        if (report is { Jobs: 0, IsComplete: true })
        {
            throw new ToolException("None of the chosen jobs keeps failing. 'barnabas jobs list' shows those that do.");
        }

        string jobs = Wording.Count(report.Jobs, "job");
        run.Results.Tell(run.Has(Execute) ? $"Gave up {jobs}." : $"--execute would give up {jobs}.");
        return report.ExitCode;
    }

    private static (int Partition, (long, long) Offsets) PlaceOf(string text) =>
        text.Split(':') is [var partition, var offsets]
        && int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int index)
        && offsets.Split('-') is { Length: 1 or 2 } ends
        && long.TryParse(ends[0], NumberStyles.None, CultureInfo.InvariantCulture, out long first)
        && long.TryParse(ends[^1], NumberStyles.None, CultureInfo.InvariantCulture, out long last)
        && first <= last
            ? (index, (first, last))
            : throw new UsageException($"--records has '{text}': write a partition and an offset or a range, such as 0:17 or 2:40-45.");
}
