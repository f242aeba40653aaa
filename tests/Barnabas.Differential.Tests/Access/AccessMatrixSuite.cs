using Barnabas.Differential.Tests.Comparing;
using Barnabas.Differential.Tests.Nodes;
using Barnabas.Differential.Tests.Scenarios;
using Barnabas.Differential.Tests.Wire;
using Barnabas.Protocol.Apis;

namespace Barnabas.Differential.Tests.Access;

/// <summary>Every API on both kinds of listener, sent in every version by every account, about resources that exist and that do not.</summary>
public sealed class AccessMatrixSuite() : Suite(apacheVersion: "4.4")
{
    private static readonly ApiListeners[] s_listeners = [ApiListeners.Broker, ApiListeners.Controller];

    private SecuredNode? _secured;

    /// <summary>The rows on each of their listeners, by the name of the case.</summary>
    internal static OrderedDictionary<string, (Row Row, ApiListeners Listener)> All { get; } = new(
        from row in (Row[])[.. TopicRows.All, .. CoordinatorRows.All, .. ShareRows.All, .. StreamsRows.All, .. ClusterRows.All]
        from listener in s_listeners
        where (row.Only ?? ApiTable.Find(row.Api)!.Listeners).HasFlag(listener)
        select KeyValuePair.Create($"{row.Name} ({listener})", (row, listener)));

    private protected override IEnumerable<(string File, string Name)> Cases => All.Select(static one => ($"{one.Value.Row.Api}", one.Key));

    public override async ValueTask DisposeAsync()
    {
        if (_secured is not null)
        {
            await _secured.DisposeAsync();
        }

        await base.DisposeAsync();
    }

    private protected override async Task StartNodeAsync()
    {
        ShareRequests.Enable(Node.Settings);
        _secured = new(Node, Requests);
        await _secured.StartAsync();
        foreach (ApiListeners listener in s_listeners)
        {
            Actual[listener] = await Offers.AskAsync(await _secured.AsAsync(Account.Super, listener));
        }
    }

    private protected override async Task<Answers> PlayAsync(string name)
    {
        var (row, listener) = All[name];
        var (lowest, highest) = Expected[listener][row.Api];
        await _secured!.BeginRowAsync(Scenario.Plain(name));
        await (row.Prepare?.Invoke(_secured) ?? Task.CompletedTask);
        List<(Account Account, Peer Peer)> users = [];
        foreach (Account account in Account.All)
        {
            users.Add((account, await _secured.AsAsync(account, row.IsJudgedByBroker && Node.IsApache ? ApiListeners.Broker : listener)));
        }

        var answers = new Answers();
        for (short version = Math.Max(lowest, row.Lowest); version <= Math.Min(highest, row.Highest); version++)
        {
            foreach (bool exists in (bool[])[true, false])
            {
                await PlayAsync(row, users.ConvertAll(user => new Cell(_secured, user.Account, user.Peer, version, exists)), answers);
            }
        }

        return answers;
    }

    private async Task PlayAsync(Row row, List<Cell> cells, Answers answers)
    {
        foreach (Cell[] together in cells.Chunk(row.IsConcurrent ? cells.Count : 1))
        {
            await Task.WhenAll(Array.ConvertAll(together, cell => row.Run(cell)));
            foreach (Cell cell in together)
            {
                var variant = new Variant(cell.Version, cell.Exists ? cell.Account.Name : $"{cell.Account.Name} (missing)");
                Requests.Add($"{variant}");
                answers[variant] = cell.Peer.TakeTranscript().Lines;
            }
        }
    }
}
