using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing.Sessions;

namespace Barnabas.Client.Sharing.Membership;

/// <summary>
/// Keeps a consumer in its group while the application reads, and passes its partitions to the loop. Thread-safe; its
/// lock is taken before those of the loops.
/// </summary>
/// <remarks>
/// If all members have one subscription, assignors spread the partitions without regard to topics, so a member may get
/// only side topics, which are nearly always empty. It then moves these to a second member. With different
/// subscriptions, Apache Kafka's assignor and ours spread each topic over all its subscribers. Leaders know nothing of
/// assignments, so the first member's sessions fetch for both.
/// </remarks>
internal sealed class GroupPresence : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly ShareContext _context;
    private readonly ClusterClient _cluster;
    private readonly ShareLoop _loop;
    private readonly HeartbeatLoop _first;
    private readonly HeartbeatLoop _second;
    private IReadOnlyCollection<string> _topics = [];
    private IReadOnlyCollection<string> _sideTopics = [];
    private PartitionId[] _assignment = [];
    private bool _isSplit;
    private bool _isStalled;
    private bool _isClosed;

    public GroupPresence(ShareContext context, ClusterClient cluster, ShareLoop loop, string secondMemberId)
    {
        _context = context;
        _cluster = cluster;
        _loop = loop;
        _first = NewMember(context.MemberId, loop.Report);

        // A group that has no room for it must not stop the reading. Failure shows the refusal.
        _second = NewMember(secondMemberId, static _ => { });
        loop.Activated += Review;
    }

    /// <summary>Why the last heartbeat failed; null if it did not.</summary>
    public KafkaException? Failure => _first.Failure ?? _second.Failure;

    /// <summary>The side topics are among the topics.</summary>
    public void Subscribe(IReadOnlyCollection<string> topics, IReadOnlyCollection<string> sideTopics)
    {
        lock (_gate)
        {
            _topics = topics;
            _sideTopics = sideTopics;
        }

        Review();
    }

    public Task CloseAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        return Task.WhenAll(_first.CloseAsync(cancellation), _second.CloseAsync(cancellation));
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync().ConfigureAwait(false);
        await _second.DisposeAsync().ConfigureAwait(false);
    }

    private HeartbeatLoop NewMember(string id, Action<KafkaException> onRefused)
    {
        var membership = new ShareMembership(_context.Group, id, _context.Options.ClientRack, _context.Backoff);
        return new HeartbeatLoop(_context.Options, _cluster, membership, Review, onRefused, _context.Logger);
    }

    /// <summary>Runs after each heartbeat, and when the application subscribes or returns.</summary>
    private void Review()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            PartitionId[] assignment = [.. _first.Assignment.Union(_second.Assignment)];
            if (!assignment.SequenceEqual(_assignment))
            {
                _assignment = assignment;
                _loop.Assign(assignment);
            }

            int side = assignment.Count(id => _cluster.View.NameOf(id.TopicId) is { } topic && _sideTopics.Contains(topic));
            _isSplit |= side > assignment.Length - side;
            IReadOnlyCollection<string> topics = _loop.CheckActivity() ? [] : _topics;
            _first.Subscribe(_isSplit ? topics.Except(_sideTopics) : topics);
            if (_isSplit)
            {
                _second.Subscribe(topics.Intersect(_sideTopics));
            }

            string? stall = Failure is null ? _loop.Stall : null;
            if (stall is not null && !_isStalled)
            {
                ShareLog.Stalled(_context.Logger, _context.Group, stall);
            }

            _isStalled = stall is not null;
        }
    }
}
