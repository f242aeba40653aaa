using System.Collections.Concurrent;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.History;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Sharing;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Broker.Tests.Background;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Coordination.ShareState;
using Barnabas.Memory;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>The two handlers on a real log and a clock that stands still. The test plays the share coordinator and the writer of dead letters.</summary>
internal sealed class SharingBench : IShareStateStore, IDeadLetterWriter, IDisposable
{
    public const string Group = "mailers";

    private const int DiskThreadCount = 2;

    private readonly ShareFetchHandler _fetch;
    private readonly ShareAcknowledgeHandler _acknowledge;
    private readonly ConcurrentDictionary<SharePartitionKey, ShareStateResult> _stored = [];
    private readonly DiskThreads _diskThreads = new(Threads.System, "disk", static () => DiskThreadCount);

    public SharingBench(params (string Key, string Value)[] broker)
    {
        Partition = Disk.Add("mail");
        var configuration = BrokerConfiguration.Unchecked(broker.ToDictionary(static pair => pair.Key, static pair => pair.Value));
        History = new NodeHistory(1, Disk.Time);
        GiveUps = new GiveUps(History, Disk.Time, Log);
        var context = new SharingContext(Disk.Partitions, this, this, () => Image, configuration, TestTasks.On(Disk.Time, Log), _diskThreads, Log)
        {
            GiveUps = GiveUps,
            Memory = Memory,
        };
        (Leaders, Metrics) = (new(context), context.Metrics);
        Sessions = new(Leaders, context);
        (_fetch, _acknowledge) = (new(Sessions, context, new(() => Image), default), new(Sessions, context, new(() => Image)));
        Configure();
    }

    public SlowDisk Disk { get; } = new();

    public NodeHistory History { get; }

    public GiveUps GiveUps { get; }

    public MemoryBudget Memory { get; } = new(128 << 20, Threads.System, TimeProvider.System);

    public LogLines Log { get; } = new();

    public Partition Partition { get; }

    public SharePartitions Leaders { get; }

    public ShareSessions Sessions { get; }

    public ShareMetrics Metrics { get; }

    public MetadataImage Image { get; set; } =
        MetadataImage.Empty with { Features = FeaturesImage.Empty with { Levels = FeaturesImage.Empty.Levels.Add(FeatureName.ShareVersion, 2) } };

    /// <summary>What a read returns for a share partition that has not been written yet.</summary>
    public ShareStateResult Initial { get; set; } = new(ErrorCode.None) { StateEpoch = 1, StartOffset = 0 };

    /// <summary>While it is set, reads return this instead of what is stored.</summary>
    public Task<ShareStateResult>? ForcedRead { get; set; }

    /// <summary>Decides the outcome of each write, and when it comes.</summary>
    public Func<Task<ErrorCode>> OnWrite { get; set; } = static () => Task.FromResult(ErrorCode.None);

    public ConcurrentQueue<ShareStateWrite> Writes { get; } = [];

    public string? DeadLetterProblem { get; set; }

    public ConcurrentQueue<DeadLetterRange> DeadLetterAttempts { get; } = [];

    public QueueStatus Status => Assert.Single(Leaders.Describe(Group));

    public void Dispose()
    {
        Leaders.Stop();
        Disk.Dispose();
    }

    public void AdvanceMs(int ms) => Disk.Time.Advance(TimeSpan.FromMilliseconds(ms));

    /// <summary>Replaces the group's settings. It has no back-off unless they name one, so that a test need not move the clock.</summary>
    public void Configure(params (string Key, string Value)[] values) =>
        ConfigureOnly([.. values.UnionBy([("share.release.backoff.mode", "off")], static ((string Key, string Value) pair) => pair.Key)]);

    public void ConfigureOnly(params (string Key, string Value)[] values) => Image = Image with
    {
        Configurations = new(ConfigurationsImage.Empty.Resources.Add(
            new(ConfigResourceType.Group, Group),
            ConfigurationsImage.NoValues.AddRange(values.ToDictionary(static pair => pair.Key, static pair => pair.Value)))),
    };

    public void NameDeadLetterTopic() => Configure(("errors.deadletterqueue.topic.name", "dlq.mail"));

    /// <summary>Deletes the group and creates it again, which repeats its state epoch.</summary>
    public void Recreate(long startOffset)
    {
        Initial = Initial with { StartOffset = startOffset };
        _stored.Clear();
    }

    /// <summary>Makes the next write wait until the test gives it its outcome.</summary>
    public TaskCompletionSource<ErrorCode> HoldNextWrite()
    {
        TaskCompletionSource<ErrorCode> held = new();
        OnWrite = () =>
        {
            OnWrite = static () => Task.FromResult(ErrorCode.None);
            return held.Task;
        };
        return held;
    }

    public void HoldDiskThreadsUntil(Task released)
    {
        for (int i = 0; i < DiskThreadCount; i++)
        {
            _ = _diskThreads.Run(() => released.Wait(ShareMember.Bound));
        }
    }

    /// <summary>Resets the offsets as an operator does.</summary>
    public void Reset(long startOffset)
    {
        Initial = Initial with { StateEpoch = Initial.StateEpoch + 1, StartOffset = startOffset };
        _stored.Clear();
    }

    public void Append(int records, Partition? partition = null, int valueBytes = 10)
    {
        using var builder = new RecordBatchBuilder();
        for (int i = 0; i < records; i++)
        {
            builder.Append(Disk.Time.GetUtcNow().ToUnixTimeMilliseconds(), null, new byte[valueBytes]);
        }

        Assert.Equal(ErrorCode.None, (partition ?? Partition).Append(builder.ToArray()).ErrorCode);
    }

    public ShareMember Member(string id, string group = Group, short version = 2, ClientConnection? connection = null)
    {
        connection ??= new ClientConnection("PLAINTEXT", null);
        return new(
            group, id, Partition.TopicId, request => AskAsync<ShareFetchResponse>(_fetch, request), request => AskAsync<ShareAcknowledgeResponse>(_acknowledge, request));

        async Task<TResponse> AskAsync<TResponse>(IApiHandler handler, IRequest request)
        {
            using var body = new MessageWriter();
            request.Encode(body, version);
            var context = new RequestContext(handler.Key, version, 1, "test", connection, origin: null, _diskThreads);
            return (TResponse)(await handler.HandleAsync(context, body.WrittenMemory.ToArray()).ConfigureAwait(false))!;
        }
    }

    public Task<ShareStateResult> ReadAsync(SharePartitionKey key, int leaderEpoch) => ForcedRead ?? Task.FromResult(_stored.GetValueOrDefault(key, Initial));

    public async Task<ShareStateResult> WriteAsync(SharePartitionKey key, ShareStateWrite write)
    {
        Writes.Enqueue(write);
        var error = await OnWrite().ConfigureAwait(false);
        var state = _stored.GetValueOrDefault(key, Initial);
        if (error == ErrorCode.None && write.StateEpoch == state.StateEpoch)
        {
            _stored[key] =
                state with { StartOffset = write.StartOffset, Batches = StateBatches.Merge([.. state.Batches], [.. write.Batches], write.StartOffset) };
        }

        return new(write.StateEpoch == state.StateEpoch ? error : ErrorCode.FencedStateEpoch);
    }

    public Task<DeadLetterOutcome> WriteAsync(DeadLetterRange range)
    {
        string? problem = DeadLetterProblem;
        DeadLetterAttempts.Enqueue(range);
        return Task.FromResult(new DeadLetterOutcome(problem is null ? range.LastOffset + 1 : range.FirstOffset, problem));
    }

    Task<ShareStateResult> IShareStateStore.InitializeAsync(SharePartitionKey key, int stateEpoch, long startOffset) => throw new NotSupportedException();

    Task<ShareStateResult> IShareStateStore.SummarizeAsync(SharePartitionKey key) => throw new NotSupportedException();

    Task<ShareStateResult> IShareStateStore.DeleteAsync(SharePartitionKey key, Func<bool> isWanted) => throw new NotSupportedException();
}
