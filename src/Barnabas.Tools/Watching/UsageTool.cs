using System.CommandLine;
using Barnabas.Operations.Usage;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Watching;

/// <summary><c>barnabas usage</c>.</summary>
internal sealed class UsageTool : Tool
{
    internal override string Name => "usage";

    internal override string Summary => "Shows each user's traffic and throttled time since the brokers have started, and what each prefix stores.";

    internal override string[] Examples => ["", "--output json"];

    internal override IEnumerable<Option> Options => Connection.All;

    private Connection Connection { get; } = Connection.ForReading();

    internal override string RightsOf(Invocation run) => "Describe on the cluster";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        ClusterUsage usage = await ClusterUsage.ReadAsync(admin, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        var users = new Listing("Users", "User", "Written", "Read", "Throttled ms");
        Array.ForEach(usage.Users, one => users.Add(one.User, new ByteCount(one.Written), new ByteCount(one.Read), one.ThrottledMs));
        var prefixes = new Listing("Prefixes", "Prefix", "Topics", "Partitions", "Stored");
        Array.ForEach(usage.Prefixes, one => prefixes.Add(one.Prefix, one.Topics, one.Partitions, new ByteCount(one.Stored)));
        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(new Listing("Usage", "Users", "Prefixes", "Gaps").Add(users, prefixes, usage.Gaps), isWide: true);
            return 0;
        }

        run.Results.Show(users, isWide: true);
        run.Results.Tell("");
        run.Results.Show(prefixes, isWide: true);
        await run.Results.FlushAsync(run.Cancellation).ConfigureAwait(false);
        run.Context.Error.WriteLines(usage.Gaps);
        return 0;
    }
}
