using Barnabas.Differential.Tests.Access;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Apis;

namespace Barnabas.Interop.Tests.Differential.Access;

/// <summary>
/// Every API on both kinds of listener, sent by every account about resources that exist and that do not, gets the answer that Apache Kafka gives.
/// Only <c>BARNABAS_STORM=1</c> sends every version as every account.
/// </summary>
[Collection<SecuredCollection>]
public sealed class AccessMatrixTests(SecuredPeers peers)
{
    private const int Shown = 12;

    private static readonly Row[] AllRows = [.. TopicRows.All, .. CoordinatorRows.All, .. ClusterRows.All];
    private static readonly ApiListeners[] BothListeners = [ApiListeners.Broker, ApiListeners.Controller];

    public static TheoryData<string, ApiListeners> Rows => [.. from row in AllRows from listener in BothListeners where Runs(row, listener) select (row.Name, listener)];

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Every_user_gets_the_answer_of_Apache_Kafka(string name, ApiListeners listener)
    {
        await peers.StartAsync();
        Row row = AllRows.Single(row => row.Name == name);
        var (lowest, highest) = (await PeerPair.VersionsAsync(await peers.Nodes[0].AsAsync(Account.Super, listener)))[row.Api];
        (lowest, highest) = (Math.Max(lowest, row.Lowest), Math.Min(highest, row.Highest));
        var cells = from version in Enumerable.Range(lowest, highest - lowest + 1)
                    from exists in (bool[])[true, false]
                    from account in AccountsOf(row, listener, isNewest: version == highest, exists)
                    select (account, (short)version, exists);
        List<(string What, string Who)> differences = [];
        Dictionary<Account, Transcript> newest = [];
        foreach (var (account, version, exists) in cells)
        {
            Transcript[] answers = await Task.WhenAll(peers.Nodes.Select(async node =>
            {
                Peer peer = await node.AsAsync(account, row.IsJudgedByBroker && node.Process.Kind == BrokerKind.Apache ? ApiListeners.Broker : listener);
                await row.Run(new(node, account, peer, version, exists));
                return peer.TakeTranscript();
            }));
            Assert.DoesNotContain(answers[0].Lines, static line => line.Value == "cannot be said");
            differences.AddRange(AllowedDifferences.Compare(answers[0], answers[1]).Select(what => (what, $"{account.Name}{(exists ? "" : " (missing)")}")));
            if (exists)
            {
                newest[account] = answers[0];
            }
        }

        var report = differences.GroupBy(static one => one.What, static one => one.Who).Select(static same => $"{same.Key} for {string.Join(", ", same.Take(3))}");
        Assert.True(differences.Count == 0, $"{differences.Count} differences (Apache Kafka / target):\n{string.Join('\n', report.Take(Shown))}");
        Assert.Equal(!row.IsOpen, AllowedDifferences.Compare(newest[Account.Super], newest[Account.WithoutAcl]).Any());
    }

    [Theory]
    [InlineData(ApiListeners.Broker)]
    [InlineData(ApiListeners.Controller)]
    public async Task Every_served_API_has_a_row(ApiListeners listener)
    {
        BrokerTarget.SkipOnApache("it also has the APIs that are not built yet.");
        await peers.StartAsync();
        var served = await PeerPair.VersionsAsync(await peers.Nodes[1].AsAsync(Account.Super, listener));
        Assert.Equal(served.Keys.Order(), AllRows.Where(row => Runs(row, listener)).Select(static row => row.Api).Distinct().Order());
    }

    /// <summary>An API that both listeners have is served by the same handler, and versions differ mainly in the form of the refusal.</summary>
    private static Account[] AccountsOf(Row row, ApiListeners listener, bool isNewest, bool exists) =>
        Storm.IsOn ? Account.All
        : !isNewest ? exists ? [Account.Allowed, Account.WithoutAcl] : []
        : exists && (listener == ApiListeners.Broker || !Runs(row, ApiListeners.Broker)) ? Account.All
        : [.. Account.Main, Account.Named("only_describe")];

    private static bool Runs(Row row, ApiListeners listener) => (row.Only ?? ApiTable.Find(row.Api)!.Listeners).HasFlag(listener);
}
