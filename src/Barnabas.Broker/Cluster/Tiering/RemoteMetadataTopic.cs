using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Reaches the leaders of <c>__remote_log_metadata</c>: other brokers as a client would, and this one directly, because a single
/// node often cannot connect to the address that it advertises. Thread-safe.
/// </summary>
internal sealed class RemoteMetadataTopic : IRemoteMetadataTopic, IAsyncDisposable
{
    private const string Name = RemoteMetadataRecords.Topic;
    private const int MaxReadBytes = 1 << 20;

    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(10);

    private readonly int _brokerId;
    private readonly PartitionTable _partitions;
    private readonly Func<MetadataImage> _image;
    private readonly DiskThreads _disk;
    private readonly NodeTasks _tasks;
    private readonly LeaderMoves _leaders;

    /// <summary>Responses keep their order, so reads have connections on which no write waits for replicas.</summary>
    private readonly PeerLinks _readers;
    private readonly PeerLinks _writers;

    public RemoteMetadataTopic(NodeContext node, NodeLinks links, PartitionTable partitions, Func<MetadataImage> image, DiskThreads disk, NodeTasks tasks)
    {
        _brokerId = node.Id;
        _partitions = partitions;
        _image = image;
        _disk = disk;
        _tasks = tasks;
        _leaders = links.Leaders;
        string listener = node.Configuration.InterBrokerListenerName;
        var options = links.To(listener, $"broker-{node.Id}-remote-log-metadata", node.Logging.CreateLogger<RemoteTier>()) with
        {
            // The callers report what a failure means.
            FailureLevel = LogLevel.Debug,
            Connection = links.Connection with { RequestTimeout = 2 * CommitTimeout },
        };
        _readers = new PeerLinks(listener, options, tasks, node.NewRandom());
        _writers = new PeerLinks(listener, options, tasks, node.NewRandom());
    }

    public async Task<(byte[] Batches, long HighWatermark)?> ReadAsync(int partition, long offset)
    {
        TopicImage topic = Locate(partition, out Partition? local);
        var (error, batches, highWatermark) = local is not null
            ? await _tasks.UntilStopping(_disk.Run(() => ReadLocal(local, offset))).ConfigureAwait(false)
            : await FetchAsync(topic, partition, offset).ConfigureAwait(false);
        if (error == ErrorCode.OffsetOutOfRange)
        {
            return null;
        }

        Require(error, partition);
        return (batches, highWatermark);
    }

    public async Task<long> LogStartAsync(int partition)
    {
        TopicImage topic = Locate(partition, out Partition? local);
        if (local is not null)
        {
            return local.Log.LogStartOffset;
        }

        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = Name, Partitions = [new() { PartitionIndex = partition, Timestamp = ListOffsetsTimestamp.Earliest }] }],
        };
        using var answer = await AskAsync(_readers, topic, partition, ApiKey.ListOffsets, request).ConfigureAwait(false);
        var found = answer.Response.Topics is [{ Partitions: [var only] }] ? only : throw Failure(partition, ErrorCode.UnknownServerError);
        Require(found.ErrorCode, partition);
        return found.Offset;
    }

    public async Task<long> AppendAsync(int partition, byte[] batch)
    {
        TopicImage topic = Locate(partition, out Partition? local);
        if (local is not null)
        {
            return await _tasks.UntilStopping(AppendLocalAsync(local, batch)).ConfigureAwait(false);
        }

        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)CommitTimeout.TotalMilliseconds,
            TopicData = [new() { Name = Name, TopicId = topic.Id, PartitionData = [new() { Index = partition, Records = new(batch) }] }],
        };
        using var answer = await AskAsync(_writers, topic, partition, ApiKey.Produce, request).ConfigureAwait(false);
        var result = answer.Response.Responses is [{ PartitionResponses: [var only] }] ? only : throw Failure(partition, ErrorCode.UnknownServerError);
        Require(result.ErrorCode, partition);
        return result.BaseOffset;
    }

    /// <summary>Whether this broker leads a partition, and its disk is not full.</summary>
    public bool HasRoomHere(int partition) =>
        _partitions.Find(Name, partition, out Partition? local) == ErrorCode.None && local!.Log.Home is not { Room.IsFull: true };

    /// <summary>Raises the log start of a partition that this broker has led since an epoch.</summary>
    public async Task DeleteBeforeAsync(int partition, long offset, int leaderEpoch)
    {
        Locate(partition, out Partition? local);
        ErrorCode Delete() => local?.LeaderEpoch == leaderEpoch ? local.DeleteRecordsBefore(offset).Error : ErrorCode.NotLeaderOrFollower;
        Require(await _tasks.UntilStopping(_disk.Run(Delete)).ConfigureAwait(false), partition);
    }

    public async ValueTask DisposeAsync()
    {
        await _readers.DisposeAsync().ConfigureAwait(false);
        await _writers.DisposeAsync().ConfigureAwait(false);
    }

    private static (ErrorCode, byte[], long) ReadLocal(Partition local, long offset)
    {
        long highWatermark = local.HighWatermark;
        if (highWatermark < local.Role.EpochStart)
        {
            // A new leader does not know yet how much is committed.
            return (ErrorCode.OffsetNotAvailable, [], highWatermark);
        }

        var (error, memory, length) = local.Log.ReadToMemory(offset, MaxReadBytes, minOneMessage: true, highWatermark);
        using (memory)
        {
            return (error, memory?.Memory[..length].ToArray() ?? [], highWatermark);
        }
    }

    private static void Require(ErrorCode error, int partition)
    {
        if (error != ErrorCode.None)
        {
            throw Failure(partition, error);
        }
    }

    private static ObjectStoreException Failure(int partition, ErrorCode error) => error switch
    {
        ErrorCode.TopicAuthorizationFailed =>
            new(StoreFault.AccessDenied, $"The brokers' principal needs Read and Write on the topic {Name}."),
        ErrorCode.KafkaStorageError =>
            new(StoreFault.Unavailable, $"The disk of the leader of {Name}-{partition} is full or has failed. Free some space on it."),
        _ => new(
            StoreFault.Unavailable,
            $"{Name}-{partition} is not available: {error.Facts.Name}. Check that the brokers with its replicas are running."),
    };

    private async Task<long> AppendLocalAsync(Partition local, byte[] batch)
    {
        AppendResult result = await _disk.Run(() => local.AppendAsCoordinator(batch, local.LeaderEpoch)).ConfigureAwait(false);
        Require(result.ErrorCode, local.Id.Partition);
        Require(await local.WhenCommittedAsync(result, CommitTimeout).ConfigureAwait(false), local.Id.Partition);
        return result.BaseOffset;
    }

    private async Task<(ErrorCode, byte[], long)> FetchAsync(TopicImage topic, int partition, long offset)
    {
        var asked = new FetchRequest.FetchPartition { Partition = partition, FetchOffset = offset, PartitionMaxBytes = MaxReadBytes };
        var request = new FetchRequest { MaxBytes = MaxReadBytes, Topics = [new() { Topic = Name, TopicId = topic.Id, Partitions = [asked] }] };

        // With its epoch, a broker that has lost the lead does not answer as a follower.
        asked.CurrentLeaderEpoch = topic.Partitions[partition].LeaderEpoch;
        using var answer = await AskAsync(_readers, topic, partition, ApiKey.Fetch, request).ConfigureAwait(false);
        Require(answer.Response.ErrorCode, partition);
        return answer.Response.Responses is [{ Partitions: [var read] }]
            ? (read.ErrorCode, read.Records.Memory.ToArray(), read.HighWatermark)
            : throw Failure(partition, ErrorCode.ThrottlingQuotaExceeded);
    }

    /// <summary>Returns the topic and, if this broker leads the partition, its replica.</summary>
    private TopicImage Locate(int partition, out Partition? local)
    {
        local = null;
        if (_image().Topics.Find(Name) is not { } topic || topic.Partition(partition) is not { } state)
        {
            throw Failure(partition, ErrorCode.UnknownTopicOrPartition);
        }

        if (state.Leader == _brokerId)
        {
            Require(_partitions.Find(topic.Id, partition, out local), partition);
        }

        return topic;
    }

    private async Task<BrokerAnswer<T>> AskAsync<T>(PeerLinks links, TopicImage topic, int partition, ApiKey key, IRequest<T> request)
        where T : class, IResponse, IMessageType<T>, new()
    {
        int leader = topic.Partitions[partition].Leader;
        MetadataImage seen = _image();
        BrokerLink link = links.To(leader, seen.Cluster) ?? throw Failure(partition, ErrorCode.LeaderNotAvailable);
        try
        {
            return await _leaders.AskAsync(
                leader, seen, [new TopicPartition(Name, partition)], ending => link.AskAsync(key, _ => request, ending), _tasks.Stopping)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is BrokerLinkException or ObjectDisposedException)
        {
            throw new ObjectStoreException(StoreFault.Unavailable, $"Broker {leader}, which leads {Name}-{partition}, did not respond: {failure.Message}", failure);
        }
    }
}
