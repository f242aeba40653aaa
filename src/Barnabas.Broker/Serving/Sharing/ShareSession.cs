using Barnabas.Broker.Requests;
using Barnabas.Coordination.Sharing;
using Barnabas.Memory;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// What one member of a share group fetches from this broker, and the share partitions in which it may hold records. It ends with the connection that opened
/// it. Thread-safe, with one lock, which is taken before that of the <see cref="SharePartitions"/>.
/// </summary>
internal sealed class ShareSession(string groupId, string memberId, ClientConnection connection, SharePartitions leaders, SharingContext context)
{
    /// <summary>Partitions that do not exist are kept, because this broker's metadata may be behind the client's. But a client can invent any number.</summary>
    private const int MaxUnknownPartitions = 1000;

    private const int SessionBytes = 1024;

    /// <summary>The memory of a partition in a session, with its place in a waiting fetch.</summary>
    private const long PartitionBytes = 256;

    private readonly Lock _gate = new();
    private readonly MemoryLease _memory = context.Memory.Open(connection.MemoryOwner, MemoryUse.ShareSessions);
    private readonly Dictionary<(Guid, int), SessionPartition> _partitions = [];
    private readonly List<SessionPartition> _fetched = [];
    private int _unknown;
    private int _epoch = 1;
    private int _turn;
    private ShareGroupSettings? _settings;
    private SharePoll? _poll;
    private Action? _unsubscribe;
    private bool _hasPeerLeft;
    private volatile bool _isClosed;

    public string GroupId => groupId;

    public LockHolder Holder { get; } = new(memberId);

    public ClientConnection Connection => connection;

    public bool IsClosed => _isClosed;

    public int LockDurationMs => (_settings = context.SettingsOf(groupId, _settings)).Partition.LockDurationMs;

    /// <summary>Calls <paramref name="close"/> when the connection of a request closes.</summary>
    public void TieTo(RequestContext request, Action close)
    {
        var network = request.Network;
        network?.PeerFinished += OnPeerFinished;
        var closed = request.ConnectionClosed.Register(close);
        lock (_gate)
        {
            if (!_isClosed)
            {
                _unsubscribe = Unsubscribe;
                return;
            }
        }

        Unsubscribe();

        void Unsubscribe()
        {
            closed.Unregister();
            network?.PeerFinished -= OnPeerFinished;
        }
    }

    /// <summary>Starts over with no partitions. The member keeps the records that it holds.</summary>
    public void Reopen()
    {
        lock (_gate)
        {
            _fetched.ForEach(Forget);
            _fetched.Clear();
            _epoch = 1;
        }
    }

    /// <summary>Accepts the epoch of a request if it is the expected one.</summary>
    public bool TryAdvance(int epoch)
    {
        lock (_gate)
        {
            bool isExpected = epoch == _epoch;
            _epoch = !isExpected ? _epoch : epoch == int.MaxValue ? 1 : epoch + 1;
            return isExpected;
        }
    }

    /// <summary>Adds and forgets the partitions of a request. After an error, the session must be closed.</summary>
    public ApiError Update(ShareFetchRequest request)
    {
        lock (_gate)
        {
            foreach (var topic in request.Topics)
            {
                foreach (var asked in topic.Partitions)
                {
                    if (!TryAdd(topic.TopicId, asked.PartitionIndex))
                    {
                        return new ApiError(
                            ErrorCode.InvalidRequest,
                            "The share session is closed, because it names too many partitions that do not exist.");
                    }
                }
            }

            foreach (var topic in request.ForgottenTopicsData)
            {
                foreach (int index in topic.Partitions)
                {
                    if (_partitions.TryGetValue((topic.TopicId, index), out var partition))
                    {
                        Forget(partition);
                    }
                }
            }

            _fetched.RemoveAll(static partition => !partition.IsFetched);
            long bytes = SessionBytes + (_partitions.Count * PartitionBytes) + (sizeof(char) * groupId.Length);
            return _isClosed || bytes == _memory.Bytes || _memory.TryResize(bytes)
                ? default
                : new ApiError(
                    ErrorCode.ShareSessionLimitReached,
                    context.Memory.Refusal(connection.MemoryOwner, MemoryUse.ShareSessions, bytes));
        }
    }

    /// <summary>Makes a poll the session's current one, and returns the partitions to read. They take turns at being first.</summary>
    public PolledPartition[] Begin(SharePoll poll)
    {
        PolledPartition[] partitions;
        SharePoll? ended;
        lock (_gate)
        {
            partitions = new PolledPartition[_fetched.Count];
            for (int i = 0; i < partitions.Length; i++)
            {
                partitions[i] = new(_fetched[(_turn + i) % partitions.Length]);
            }

            _turn = (_turn + 1) % Math.Max(partitions.Length, 1);
            (ended, _poll) = _isClosed || _hasPeerLeft ? (poll, null) : (_poll, poll);
        }

        ended?.Cancel();
        return partitions;
    }

    public void End(SharePoll poll) => Interlocked.CompareExchange(ref _poll, null, poll);

    /// <summary>Ends a long poll, which would hold up the response to a later request.</summary>
    public void CancelPoll() => Volatile.Read(ref _poll)?.Cancel();

    /// <summary>Finds the share partition for one of the session's partitions, and attaches to it.</summary>
    public ApiError Attach(SessionPartition partition, out SharePartitionHost? leader)
    {
        var error = context.Partitions.Find(partition.TopicId, partition.Index, out var hosted);
        lock (_gate)
        {
            if (hosted is not null && !_isClosed && partition.IsFetched && partition.Leader is not { IsStale: false })
            {
                partition.Leader = leaders.Attach(groupId, hosted, connection.MemoryOwner);
            }

            leader = hosted is null ? null : partition.Leader;
        }

        return hosted is not null && leader is null ? ShareErrors.NotLeader : ShareErrors.Of(error);
    }

    /// <summary>Lets go of a share partition that has closed, so that the next fetch loads it again.</summary>
    public void OnClosed(SessionPartition partition, SharePartitionHost leader)
    {
        lock (_gate)
        {
            partition.Leader = partition.Leader == leader ? null : partition.Leader;
        }
    }

    /// <summary>Returns the share partition in which the member may hold records of a partition.</summary>
    public SharePartitionHost? LeaderOf(Guid topicId, int index)
    {
        lock (_gate)
        {
            return _partitions.GetValueOrDefault((topicId, index))?.Leader;
        }
    }

    /// <summary>Whether the member holds records that it has not acknowledged.</summary>
    public bool HasLocks()
    {
        lock (_gate)
        {
            return _partitions.Values.Any(partition => partition.Leader?.HasLocksOf(Holder) == true);
        }
    }

    /// <summary>Releases all records that the member holds.</summary>
    public void Close()
    {
        List<SharePartitionHost> attached;
        Action? unsubscribe;
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            (_isClosed, unsubscribe) = (true, _unsubscribe);
            attached = [.. _partitions.Values.Select(static partition => partition.Leader).OfType<SharePartitionHost>()];
        }

        _memory.Dispose();
        unsubscribe?.Invoke();
        CancelPoll();
        attached.ForEach(leader => leader.Detach(Holder));
    }

    /// <summary>The connection closes only when its requests have been answered, and a consumer that has gone must acquire nothing meanwhile.</summary>
    private void OnPeerFinished()
    {
        lock (_gate)
        {
            _hasPeerLeft = true;
        }

        CancelPoll();
    }

    private bool TryAdd(Guid topicId, int index)
    {
        if (!_partitions.TryGetValue((topicId, index), out var partition))
        {
            bool isUnknown = context.Partitions.FindReplica(topicId, index, out _) is ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition;
            if (isUnknown && ++_unknown > MaxUnknownPartitions)
            {
                return false;
            }

            _partitions[(topicId, index)] = partition = new(topicId, index) { WasUnknown = isUnknown };
        }

        if (!partition.IsFetched)
        {
            (partition.IsFetched, partition.LastError) = (true, null);
            _fetched.Add(partition);
        }

        return true;
    }

    private void Forget(SessionPartition partition)
    {
        partition.IsFetched = false;
        if (partition.Leader is not { IsStale: false })
        {
            _partitions.Remove((partition.TopicId, partition.Index));
            _unknown -= partition.WasUnknown ? 1 : 0;
        }
    }
}
