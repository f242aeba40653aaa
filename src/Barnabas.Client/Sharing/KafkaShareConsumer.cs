using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using Barnabas.Client.Clusters;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing.Membership;
using Barnabas.Client.Sharing.Sessions;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Sharing;

/// <summary>
/// A member of a share group (KIP-932), which reads topics as a work queue: a group may have more members than partitions, and each record is settled by itself.
/// Records arrive at least once, in no guaranteed order. The consumer acquires records only while the application waits for some. Thread-safe: several loops
/// may read from one consumer, and then call its deserializers concurrently.
/// </summary>
/// <remarks>
/// Acquired records are renewed while the application keeps reading, and again when they are handed out. A poll never
/// accepts earlier deliveries, so <c>share.acknowledgement.mode</c> has no effect.
/// </remarks>
public sealed class KafkaShareConsumer<TKey, TValue> : IAsyncDisposable
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(30);

    private readonly ShareConsumerOptions _options;
    private readonly WantedTopics _wanted = new();
    private readonly ClusterClient _cluster;
    private readonly ShareMetrics _metrics;
    private readonly MetricsPusher _pusher;
    private readonly ShareLoop _loop;
    private readonly GroupPresence _presence;
    private readonly Lock _gate = new();

    /// <summary>Null if the application wants the bytes, which need no second copy.</summary>
    private readonly RecordDeserializer<TKey, TValue>? _deserializer;

    private volatile FrozenSet<string> _subscription = [];
    private Task? _closed;

    /// <summary>Creates a member of a share group. Call <see cref="Subscribe"/> before the first poll.</summary>
    /// <exception cref="ClientConfigurationException">An option cannot be used, or <c>group.id</c> is missing.</exception>
    public KafkaShareConsumer(ShareConsumerOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        _options = options;
        options = options with { ClientId = DefaultClientId.OfConsumer(options) };
        ILogger logger = options.Logging.CreateLogger<KafkaShareConsumer<TKey, TValue>>();
        ShareConsumerTable.Table.Start(options, logger);
        if (string.IsNullOrWhiteSpace(options.GroupId))
        {
            throw new ClientConfigurationException("group.id is not set. A share consumer needs the name of its share group.");
        }

        bool wantsBytes = typeof(TKey) == typeof(byte[]) && typeof(TValue) == typeof(byte[]) && options is { KeyDeserializer: null, ValueDeserializer: null };
        _deserializer = wantsBytes ? null : new(options.KeyDeserializer, options.ValueDeserializer, options.SchemaRegistry, options);
        var random = new Random(RandomIds.Next().GetHashCode());
        string memberId = KafkaUuid.ToText(RandomIds.Next());
        var backoff = new Backoff(options.RetryBackoffMs, options.RetryBackoffMaxMs, new Random(random.Next()));
        _cluster = new(options, new Random(random.Next()), options.AllowAutoCreateTopics, isUnused: _wanted.IsUnused);
        _metrics = new(options);
        _pusher = new(options, _cluster, _metrics.Pushed, logger);
        var context = new ShareContext(options, memberId, backoff, _metrics, logger);
        _loop = new ShareLoop(context, _cluster);
        _presence = new GroupPresence(context, _cluster, _loop, KafkaUuid.ToText(RandomIds.Next()));
        Inspector = new QueueInspector(_cluster, options.GroupId);
    }

    /// <summary>The topics of the last <see cref="Subscribe"/>.</summary>
    public IReadOnlySet<string> Subscription => _subscription;

    /// <summary>Why the consumer is not in touch with its group's coordinator; null if it is, or has not tried yet. For health checks.</summary>
    internal string? MembershipFailure => _presence.Failure?.Message ?? _cluster.LastMetadataError;

    /// <summary>Subscribed topics that are nearly always empty, and must not keep this member from the others.</summary>
    internal IReadOnlyCollection<string> SideTopics { get; init; } = [];

    internal ShareLoop Loop => _loop;

    internal ClusterClient Cluster => _cluster;

    internal QueueInspector Inspector { get; }

    /// <summary>Replaces the subscription, and joins the group in the background. With no topics, the consumer leaves the group.</summary>
    /// <exception cref="ArgumentException">A topic name is empty.</exception>
    /// <exception cref="ObjectDisposedException">The consumer is closed.</exception>
    public void Subscribe(IReadOnlyCollection<string> topics)
    {
        ArgumentNullException.ThrowIfNull(topics);
        if (topics.Any(string.IsNullOrWhiteSpace))
        {
            throw new ArgumentException("A topic name is empty.", nameof(topics));
        }

        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_closed is not null, this);
            _subscription = topics.ToFrozenSet(StringComparer.Ordinal);
            _wanted.SetSubscribed(_subscription);
            _cluster.AddTopics(_subscription);
            _loop.Subscribe(_subscription);
            _presence.Subscribe(_subscription, SideTopics);
        }
    }

    /// <summary>
    /// Returns up to <c>max.poll.records</c> deliveries as soon as there are any, or none after the timeout. Unlike in Java's implicit mode, a poll does not
    /// accept the deliveries of the previous one. The consumer stays usable after a <see cref="KafkaException"/>.
    /// </summary>
    /// <exception cref="RecordDeserializationException">A record cannot be deserialized and was released, or a batch is corrupt and was rejected.</exception>
    /// <exception cref="KafkaException">The cluster has no share groups, or refuses this member, its group or one of its topics.</exception>
    /// <exception cref="InvalidOperationException">The consumer is not subscribed.</exception>
    /// <exception cref="ObjectDisposedException">The consumer is closed.</exception>
    public async Task<IReadOnlyList<Delivery<TKey, TValue>>> PollAsync(TimeSpan timeout, CancellationToken cancellation = default)
    {
        if (timeout != Timeout.InfiniteTimeSpan)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(timeout, TimeSpan.Zero);
        }

        List<RecordLock>? locks = await _loop.TakeAsync(_options.MaxPollRecords, _options.MaxPollRecords, timeout, cancellation).ConfigureAwait(false);
        ObjectDisposedException.ThrowIf(locks is null, this);
        return await ReadAsync(locks).ConfigureAwait(false);
    }

    /// <summary>Returns deliveries one by one, until the consumer is closed. After an exception, call it again to continue.</summary>
    /// <inheritdoc cref="PollAsync" path="/exception[position() &lt; 4]"/>
    public async IAsyncEnumerable<Delivery<TKey, TValue>> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        while (await ReceiveAsync(_options.MaxPollRecords, cancellation).ConfigureAwait(false) is { } delivery)
        {
            yield return delivery;
        }
    }

    /// <summary>Sends the settlements made so far at once, and completes when the brokers have responded to all of them.</summary>
    /// <exception cref="KafkaException">
    /// An <c>Accept</c>, <c>Release</c> or <c>Reject</c> since the previous call has failed, so its record may be delivered again.
    /// </exception>
    public Task CommitAsync(CancellationToken cancellation = default) => _loop.CommitAsync().WaitAsync(cancellation);

    /// <summary>
    /// Sends the remaining settlements, releases every record that is not settled, and leaves the group. Failures are logged: call <see cref="CommitAsync"/>
    /// first to have them thrown. May be called twice.
    /// </summary>
    /// <remarks>Closing accepts nothing by itself. On Barnabas, acquired records that were never handed out lose no delivery.</remarks>
    /// <param name="cancellation">Ends the wait for the brokers, which lasts 30 seconds at most. The consumer is closed all the same.</param>
    public Task CloseAsync(CancellationToken cancellation = default)
    {
        lock (_gate)
        {
            return _closed ??= CloseOnceAsync(cancellation);
        }
    }

    /// <summary>Closes the consumer, as <see cref="CloseAsync"/> does.</summary>
    public ValueTask DisposeAsync() => new(CloseAsync());

    /// <summary>
    /// Returns the next delivery; null if the consumer is closed. The other acquired records stay with the consumer, so that it can skip those whose lock is
    /// lost, and give them to other readers.
    /// </summary>
    /// <param name="wanted">How many records to acquire if there are none.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    internal async ValueTask<Delivery<TKey, TValue>?> ReceiveAsync(int wanted, CancellationToken cancellation) =>
        await _loop.TakeAsync(wanted, max: 1, Timeout.InfiniteTimeSpan, cancellation).ConfigureAwait(false) is { } locks
            ? (await ReadAsync(locks).ConfigureAwait(false))[0]
            : null;

    /// <summary>Stops at a record that cannot be read. If it is not the first, the next call meets it again, and throws.</summary>
    private async ValueTask<List<Delivery<TKey, TValue>>> ReadAsync(List<RecordLock> locks)
    {
        List<Delivery<TKey, TValue>> deliveries = new(locks.Count);
        try
        {
            foreach (RecordLock held in locks)
            {
                ConsumerRecord<TKey, TValue> record = _deserializer is null
                    ? (ConsumerRecord<TKey, TValue>)(object)held.Record
                    : await _deserializer.DeserializeAsync(held.Record).ConfigureAwait(false);
                deliveries.Add(new(record, held, _loop));
            }
        }
        catch (RecordDeserializationException unreadable) when (deliveries.Count == 0)
        {
            _loop.Settle(locks[0], AcknowledgeType.Release);
            _loop.PutBack(locks[1..]);
            throw unreadable.WithRemedy("The record was released for another attempt.");
        }
        catch (KafkaException failure) when (failure is RecordDeserializationException or SchemaRegistryUnavailableException or DeserializerMemoryException)
        {
            _loop.PutBack(locks[deliveries.Count..]);
            if (deliveries.Count == 0)
            {
                throw;
            }
        }

        return deliveries;
    }

    private async Task CloseOnceAsync(CancellationToken cancellation)
    {
        using CancellationTokenSource limit = _options.Time.Limit(CloseTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        await _loop.CloseAsync(either.Token).ConfigureAwait(false);
        await _presence.CloseAsync(either.Token).ConfigureAwait(false);
        await _pusher.CloseAsync(either.Token).ConfigureAwait(false);
        await _cluster.DisposeAsync().ConfigureAwait(false);
        await _loop.DisposeAsync().ConfigureAwait(false);
        await _presence.DisposeAsync().ConfigureAwait(false);
        _metrics.Dispose();
    }
}
