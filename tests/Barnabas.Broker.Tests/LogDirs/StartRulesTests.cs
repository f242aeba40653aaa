using Barnabas.Broker.Configuration;
using Barnabas.Broker.LogDirs;
using Barnabas.Raft.Quorum;

namespace Barnabas.Broker.Tests.LogDirs;

public sealed class StartRulesTests
{
    /// <param name="node">The role of node 1, its quorum settings, and <c>id</c> if it was given a cluster id.</param>
    /// <param name="first">What /a, the metadata directory, holds.</param>
    /// <param name="second">What /b holds.</param>
    /// <param name="expected">The decision with its voters, or a part of the refusal.</param>
    [Theory]

    // Empty directories
    [InlineData("combined", "", "", "create 1")]
    [InlineData("combined one-voter", "", "", "create 1")]
    [InlineData("combined names-itself", "", "", "create 1")]
    [InlineData("combined unresolved", "", "", "wait")]
    [InlineData("combined unresolved id", "", "", "wait")]
    [InlineData("combined names-others", "", "", "names other nodes")]
    [InlineData("combined names-others id", "", "", "join")]
    [InlineData("combined three-voters", "", "", "names other nodes")]
    [InlineData("combined three-voters id", "", "", "join 1 2 3")]
    [InlineData("controller one-voter", "", "", "is not formatted")]
    [InlineData("controller one-voter id", "", "", "create 1")]
    [InlineData("controller id", "", "", "join")]
    [InlineData("broker unresolved id", "", "", "join")]
    [InlineData("combined", "", "unreadable", "/b, which may have it, cannot be read")]
    [InlineData("combined", "", "partition", "/b holds data but no meta.properties")]
    [InlineData("combined", "records", "", "/a holds data but no meta.properties")]

    // An interrupted first start
    [InlineData("combined names-itself", "marked", "", "create 1")]
    [InlineData("combined names-others id", "marked", "", "join")]
    [InlineData("combined unresolved", "formatted marked", "", "create 1")]
    [InlineData("combined names-others", "formatted marked", "formatted", "join")]
    [InlineData("combined", "standalone", "", "/a holds data but no meta.properties")]

    // Formatted by a tool, and never started
    [InlineData("combined", "formatted", "formatted", "create 1")]
    [InlineData("combined one-voter", "formatted", "formatted", "create 1")]
    [InlineData("combined names-itself", "formatted", "formatted", "join")]
    [InlineData("combined names-others", "formatted standalone", "formatted", "create")]
    [InlineData("controller names-itself", "formatted standalone", "formatted", "create")]

    // The metadata log is somewhere else
    [InlineData("combined", "formatted", "formatted records", "Set metadata.log.dir=/b")]
    [InlineData("combined", "", "formatted records", "Set metadata.log.dir=/b")]
    [InlineData("combined three-voters", "formatted", "formatted records", "Set metadata.log.dir=/b")]
    [InlineData("broker names-others", "formatted", "formatted records", "Set metadata.log.dir=/b")]
    [InlineData("combined", "formatted records", "formatted records", "Both /a and /b have a metadata log")]
    [InlineData("broker names-others", "formatted records", "formatted records", "resume")]

    // The metadata log is gone
    [InlineData("combined", "formatted partition", "formatted", "/a holds the partition orders-0")]
    [InlineData("combined one-voter", "formatted", "formatted partition", "/b holds the partition orders-0")]
    [InlineData("combined names-itself", "formatted standalone", "formatted partition", "/b holds the partition orders-0")]
    [InlineData("combined", "formatted marked", "formatted partition", "/b holds the partition orders-0")]
    [InlineData("combined", "formatted served", "formatted", "/a has been in use")]
    [InlineData("combined three-voters id", "", "formatted partition", "--ignore-formatted")]
    [InlineData("combined three-voters", "formatted", "formatted partition", "join 1 2 3")]
    [InlineData("combined names-others", "formatted", "formatted partition", "join")]
    [InlineData("broker names-others", "formatted", "formatted partition", "join")]

    // Later starts
    [InlineData("combined", "formatted records", "", "resume 1")]
    [InlineData("combined", "formatted records", "unreadable", "resume 1")]
    [InlineData("combined unresolved", "formatted records", "formatted partition", "resume 1")]
    [InlineData("combined names-others", "formatted records", "formatted partition", "resume 1")]
    public void Decide_follows_the_table(string node, string first, string second, string expected)
    {
        var facts = new StartFacts(ConfigurationOf(node), [ContentsOf("/a", first), ContentsOf("/b", second)])
        {
            Log = LogOf(first),
            Servers = TargetOf(node),
            HasClusterId = node.EndsWith(" id", StringComparison.Ordinal),
        };

        StartDecision decision = StartRules.Decide(facts);

        if (decision is StartDecision.Refuse refusal && expected.Split(' ')[0] is not ("create" or "join" or "resume" or "wait"))
        {
            Assert.Contains(expected, refusal.Reason);
        }
        else
        {
            Assert.Equal(expected, Describe(decision).TrimEnd());
        }
    }

    private static string Describe(StartDecision decision) => decision switch
    {
        StartDecision.Create create => $"create {string.Join(' ', create.Voters)}",
        StartDecision.Join join => $"join {string.Join(' ', join.Voters)}",
        StartDecision.Resume resume => $"resume {string.Join(' ', resume.Voters)}",
        StartDecision.Wait => "wait",
        _ => decision.ToString(),
    };

    private static BootstrapTarget TargetOf(string node) => node.Split(' ').ElementAtOrDefault(1) switch
    {
        "names-itself" => BootstrapTarget.ThisNode,
        "names-others" => BootstrapTarget.OtherNodes,
        "unresolved" => BootstrapTarget.Unresolved,
        _ => BootstrapTarget.None,
    };

    private static BrokerConfiguration ConfigurationOf(string node) => BrokerConfiguration.Unchecked(new Dictionary<string, string>
    {
        ["node.id"] = "1",
        ["process.roles"] = node.Split(' ')[0].Replace("combined", "broker,controller", StringComparison.Ordinal),
        ["controller.listener.names"] = "CONTROLLER",
        ["controller.quorum.bootstrap.servers"] = TargetOf(node) == BootstrapTarget.None ? "" : "kafka:9093",
        ["controller.quorum.voters"] = node.Split(' ').ElementAtOrDefault(1) switch
        {
            "one-voter" => "1@one:9093",
            "three-voters" => "1@one:9093,2@two:9093,3@three:9093",
            _ => "",
        },
    });

    private static DirectoryContents ContentsOf(string path, string holds) => new(path)
    {
        ClusterId = holds.Contains("formatted") ? "cluster" : null,
        IsUnreadable = holds == "unreadable",
        HasMetadataLog = LogOf(holds) is not null,
        Partition = holds.Contains("partition") ? "orders-0" : null,
        HasOtherData = holds.Contains("partition"),
        WasInService = holds.Contains("served"),
    };

    private static QuorumDirectory? LogOf(string holds) => holds.Split(' ')[^1] switch
    {
        "records" => new QuorumDirectory { HasRecords = true, LastVoters = [1] },
        "marked" => new QuorumDirectory { IsMarked = true, IsBlank = true, LastVoters = [1] },
        "standalone" => new QuorumDirectory { InitialVoters = [1] },
        _ => null,
    };
}
