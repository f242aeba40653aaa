using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.Tests.Support;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Tests.Transactions;

/// <summary>A transaction coordinator with short words for what producers and brokers ask of it. Markers are written when the test says so.</summary>
internal sealed class TransactionBench : ShardBench<TransactionShard>
{
    public const string Id = "payments";
    private readonly World _world;

    public TransactionBench(short version = 2)
        : this(new World(new TransactionSettings { Version = version }))
    {
    }

    private TransactionBench(World world)
        : base(() => new(() => world.Settings, world.NextId, (_, prepared) => world.Sent.Enqueue(prepared)), TransactionRecordTypes.Codec) => _world = world;

    /// <summary>Transactions whose markers were asked for and are not written yet.</summary>
    public Queue<Transaction> Sent => _world.Sent;

    public Transaction State => Shard.Find(Id) ?? throw new InvalidOperationException($"{Id} is unknown.");

    /// <summary>No producer ids are at hand.</summary>
    public bool LacksIds
    {
        set => _world.LacksIds = value;
    }

    public ProducerAnswer Start(long producerId = -1, short epoch = -1, int timeoutMs = 60_000) =>
        Ask<ProducerAnswer>((shard, decision, reply) => shard.Start(decision, new(Id, timeoutMs, producerId, epoch), reply));

    /// <summary>A producer that has used up all epochs of its id.</summary>
    public ProducerAnswer StartWithLastEpoch()
    {
        Start();
        ReplayFromLog((State with { ProducerEpoch = Transaction.LastEpoch }).ToRecord(_world.Settings.Version));
        return new(ErrorCode.None, State.ProducerId, State.ProducerEpoch);
    }

    public ErrorCode Add(ProducerAnswer producer, params int[] partitions) =>
        Ask<PartitionsAnswer>((shard, decision, reply) => shard.Enlist(decision, Request(producer, partitions), reply)).Error;

    /// <summary>Like <see cref="Add"/>, if the answer may come later.</summary>
    public PendingReply<PartitionsAnswer> BeginAdd(ProducerAnswer producer, int partition) =>
        Send<PartitionsAnswer>((shard, decision, reply) => shard.Enlist(decision, Request(producer, partition), reply));

    public ErrorCode Verify(ProducerAnswer producer, int partition) =>
        Ask<PartitionsAnswer>((shard, decision, reply) => shard.Verify(decision, Request(producer, partition), reply)).ErrorOf(new("t", partition));

    /// <summary>Ends the transaction as a client with transaction.version 2 does.</summary>
    public ProducerAnswer End(ProducerAnswer producer, bool commit) => End(producer, commit, endsEpoch: true);

    /// <summary>Ends the transaction as older clients do.</summary>
    public ErrorCode EndOld(ProducerAnswer producer, bool commit) => End(producer, commit, endsEpoch: false).Error;

    /// <summary>All markers that were asked for are written.</summary>
    public void WriteMarkers()
    {
        while (Sent.TryDequeue(out var end))
        {
            Complete(end);
        }
    }

    public void Complete(Transaction prepared) => Ask<ProducerAnswer>((shard, decision, reply) => shard.Complete(decision, prepared, reply));

    private ProducerAnswer End(ProducerAnswer producer, bool commit, bool endsEpoch) =>
        Ask<ProducerAnswer>((shard, decision, reply) => shard.Endings.End(decision, new(Id, producer.ProducerId, producer.ProducerEpoch, commit, endsEpoch), reply));

    private EnlistRequest Request(ProducerAnswer producer, params int[] partitions) => new(
        Id, producer.ProducerId, producer.ProducerEpoch, [.. partitions.Select(static index => new TransactionPartition("t", index))], _world.Settings.Version);

    private sealed class World(TransactionSettings settings)
    {
        private long _lastId = 99;

        public TransactionSettings Settings { get; } = settings;

        public Queue<Transaction> Sent { get; } = new();

        public bool LacksIds { get; set; }

        public long? NextId() => LacksIds ? null : ++_lastId;
    }
}
