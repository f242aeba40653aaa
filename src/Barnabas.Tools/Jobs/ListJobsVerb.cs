using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Operations.Queues;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Jobs;

/// <summary><c>barnabas jobs list</c>.</summary>
internal sealed class ListJobsVerb : Tool
{
    internal override string Name => "list";

    internal override string Summary => "Lists the jobs that have failed at least three times, and for how long they have failed.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --group mailers"];

    internal override IEnumerable<Option> Options => [Group, .. Connection.All];

    private Connection Connection { get; } = Connection.ForReading();

    private Option<string?> Group { get; } = Flags.Text("--group", "group", "The share group (default: all).");

    internal override string? RightsOf(Invocation run) => "Describe on the group and on its topics";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using AdminClient admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var report = new JobsReport(run, admin);
        foreach (string group in await GroupsAsync(run, admin).ConfigureAwait(false))
        {
            var unfinished = await FailingJobs.UnfinishedAsync(admin, group, run.Cancellation).ConfigureAwait(false);
            foreach (var partition in unfinished)
            {
                await report.AddAsync(group, partition, [FailingJobs.All], givesUp: false).ConfigureAwait(false);
            }

            if (unfinished.Count > 0)
            {
                await report.CheckDeadLettersAsync(group).ConfigureAwait(false);
            }
        }

        report.Show();
        if (report is { Jobs: 0, IsComplete: true, HasUnwrittenDeadLetters: false })
        {
            run.Results.Tell("No job keeps failing.");
        }

        return report.ExitCode;
    }

    private async Task<IEnumerable<string>> GroupsAsync(Invocation run, AdminClient admin)
    {
        if (run.Get(Group) is { } named)
        {
            // A misspelt name has no offsets, and would look healthy.
            (await admin.DescribeShareGroupsAsync([named], cancellation: run.Cancellation).ConfigureAwait(false))[named].EnsureSuccess();
            return [named];
        }

        var groups = await admin.ListGroupsAsync(new ListGroupsOptions { Types = [GroupType.Share] }, run.Cancellation).ConfigureAwait(false);
        return groups.Select(static group => group.GroupId).Order(StringComparer.Ordinal);
    }
}
