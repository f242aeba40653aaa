using Barnabas.ZooKeeper.Tree;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>The commands and session activity to send to the leader, which may be this server. Guarded by the service's lock.</summary>
internal sealed class Outbox
{
    public const int MaxProposal = Raft.Log.MetadataLog.MaxBatchBytes - ProposalBytes;

    private const int ProposalBytes = 512 << 10;

    private readonly Queue<byte[]> _records = new();
    private readonly HashSet<long> _heard = [];

    public bool HasCommands => _records.Count > 0;

    /// <exception cref="InvalidDataException">The command does not fit into a batch of the log.</exception>
    public void Add(Command command)
    {
        byte[] record = command.ToRecord();
        _records.Enqueue(record.Length <= MaxProposal - ProposalBytes
            ? record
            : throw new InvalidDataException($"A request or a znode of {record.Length} bytes is too large for the log."));
    }

    public void Heard(long sessionId) => _heard.Add(sessionId);

    public void DropCommands() => _records.Clear();

    public Proposal Take(int epoch)
    {
        List<byte[]> records = [];
        for (int size = 0; size < ProposalBytes && _records.TryDequeue(out byte[]? record); size += record.Length)
        {
            records.Add(record);
        }

        long[] sessions = [.. _heard];
        _heard.Clear();
        return new(epoch, records, sessions);
    }
}
