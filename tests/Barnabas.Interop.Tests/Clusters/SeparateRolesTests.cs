using System.Text.RegularExpressions;

namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Controllers without clients, and brokers that follow them without a vote.</summary>
public sealed partial class SeparateRolesTests(SeparateRoles roles, SharedTools apache) : IClassFixture<SeparateRoles>, IClassFixture<SharedTools>
{
    /// <summary>The voters tell each new leader what they support once they have fetched from it for a while.</summary>
    private static readonly TimeSpan ReportBound = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Brokers_serve_their_clients_while_controllers_are_killed_and_frozen()
    {
        Cluster cluster = roles.Cluster;
        for (int killed = 0; killed < cluster.Controllers.Length; killed++)
        {
            await cluster.Controllers[killed].KillAsync();
            string topic = await cluster.CreateTopicAsync(cluster.Brokers[killed % 2], 4);
            (await Tool.KcatAsync(cluster.Brokers[0].Bootstrap, $"-P -t {topic}", "a\nb\nc")).Succeeded();
            string[] read = (await Tool.KcatAsync(cluster.Brokers[1].Bootstrap, $"-C -t {topic} -o beginning -e -q")).Succeeded().Lines;
            Assert.Equal(["a", "b", "c"], read.Order());
            await cluster.Controllers[killed].StartAsync();
            await cluster.WithoutLeaderAsync(static leader => leader.FreezeAsync(), static leader => leader.WakeAsync());
        }

        await cluster.AgreesAsync();
    }

    [Fact]
    public async Task Apache_tools_say_the_same_as_ours_before_and_after_they_let_the_log_name_the_voters()
    {
        Assert.Matches(@"Feature: kraft.version\s.*FinalizedVersionLevel: 0\s", await SaidByBothAsync("features", "describe"));
        Assert.Matches(@"CurrentVoters: +\[\{""id"": 1, ""endpoints""", await SaidByBothAsync("metadata-quorum", "describe --status"));

        string upgraded = "";
        await Poll.UntilAsync("the voters have reported", ReportBound, async () =>
        {
            ToolResult upgrade = await ApacheAsync("features", "upgrade --feature kraft.version=1");
            upgraded = upgrade.All;
            return upgrade.ExitCode == 0;
        }, 200);

        Assert.Contains("kraft.version was upgraded to 1.", upgraded);
        Assert.Matches(@"Feature: kraft.version\s.*FinalizedVersionLevel: 1\s", await SaidByBothAsync("features", "describe"));
        Assert.Matches(@"CurrentVoters: +\[\{""id"": 1, ""directoryId"": ", await SaidByBothAsync("metadata-quorum", "describe --status"));
        Assert.Equal(2, (await SaidByBothAsync("metadata-quorum", "describe --replication")).Split('\n').Count(static line => line.Contains("Observer", StringComparison.Ordinal)));
    }

    private async Task<string> SaidByBothAsync(string tool, string arguments)
    {
        // The tools of Kafka 4.3 have no name for the highest level of 4.4.
        string theirs = Still((await ApacheAsync(tool, arguments)).Succeeded().Out).Replace("UNKNOWN 33", "4.4-IV2", StringComparison.Ordinal);
        string ours = Still((await Tool.RunAsync(BrokerProcess.Executable(), [tool, .. Words(arguments)])).Succeeded().Out);
        Assert.Equal(theirs, ours);
        return ours;
    }

    private Task<ToolResult> ApacheAsync(string tool, string arguments) => apache.RunAsync(tool, string.Join(' ', Words(arguments)));

    private string[] Words(string arguments) => ["--bootstrap-server", roles.Cluster.Brokers[1].Bootstrap, .. arguments.Split(' ')];

    /// <summary>Without what changes from one moment to the next, and the width that it gives to its column.</summary>
    private static string Still(string said) => Blanks().Replace(Changing().Replace(said, "#"), " ");

    /// <summary>Offsets, lags and times.</summary>
    [GeneratedRegex(@"(?<=(HighWatermark|MaxFollowerLag|MaxFollowerLagTimeMs|Epoch): +)-?\d+|(?<=^\d+ *\t[\w-]{22} *\t).*(?=\t\w+ *\t? *$)", RegexOptions.Multiline)]
    private static partial Regex Changing();

    [GeneratedRegex("[ \t]+")]
    private static partial Regex Blanks();
}
