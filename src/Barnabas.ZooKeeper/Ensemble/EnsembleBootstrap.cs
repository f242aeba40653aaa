using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>
/// Lets a new ensemble agree on its initial state through the log. Each voter offers the zxid of the data that Apache ZooKeeper left it, or 0. Once a majority
/// has offered, a server with the highest zxid uploads its state, which has every write that was acknowledged. The first complete upload wins. A pure state
/// machine.
/// </summary>
/// <param name="self">This server.</param>
/// <param name="voters">All voters.</param>
/// <param name="own">The state to offer; null if this server knows that the log has one.</param>
internal sealed class EnsembleBootstrap(int self, IReadOnlyList<int> voters, KeeperMachine? own)
{
    private readonly Dictionary<int, long> _offers = [];
    private readonly Dictionary<long, List<ReadOnlyMemory<byte>>> _uploads = [];
    private long _attempt;
    private bool _mayUpload;

    /// <summary>Starts over, because the commands proposed so far may have been lost.</summary>
    public void Restart() => (_attempt, _mayUpload) = (0, false);

    /// <summary>Returns the commands that this server has to propose now.</summary>
    public IEnumerable<Command> Next(Func<long> newId)
    {
        if (own is null || !voters.Contains(self))
        {
            return [];
        }

        if (_attempt == 0)
        {
            _attempt = newId();
            return [new(CommandKind.Offer, _attempt) { Data = new JuteWriter().Int(self).Long(own.Tree.Zxid).ToArray() }];
        }

        if (!_mayUpload || voters.Count(_offers.ContainsKey) <= voters.Count / 2 || _offers.Values.Max() > own.Tree.Zxid)
        {
            return [];
        }

        _mayUpload = false;
        own.EnsembleId = _attempt;
        return own.Snapshot().Select(record => new Command(CommandKind.Upload, _attempt) { Data = record.ToArray() }).Append(new(CommandKind.Found, _attempt));
    }

    /// <summary>Returns the initial state once it is complete.</summary>
    public KeeperMachine? Apply(Command command)
    {
        switch (command.Kind)
        {
            case CommandKind.Offer:
                var offer = new JuteReader(command.Data);
                _offers[offer.Int()] = offer.Long();
                _uploads[command.Origin] = [];
                _mayUpload |= command.Origin == _attempt;
                return null;
            case CommandKind.Upload:
                _uploads[command.Origin].Add(command.Data);
                return null;
            default:
                return command.Kind == CommandKind.Found ? KeeperMachine.Restore(_uploads[command.Origin]) : null;
        }
    }
}
