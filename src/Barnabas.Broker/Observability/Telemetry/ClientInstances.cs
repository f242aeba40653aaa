using Barnabas.Memory;
using Barnabas.Protocol.Telemetry;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// The client instances that this broker has asked for metrics, with their values. Clients choose their ids, so their number and that of their series are
/// limited. Requests and collections remove the expired ones, which saves a timer. Thread-safe; patterns are matched and payloads are read outside its lock.
/// </summary>
internal sealed class ClientInstances(Subscriptions initial, int maxSeries, MemoryBudget memory, TimeProvider time)
{
    /// <summary>Apache Kafka's limit. Beyond it, the instance that has been silent for longest is forgotten.</summary>
    public const int MaxInstances = 16_384;

    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<(Guid, string), LinkedListNode<ClientInstance>> _byKey = [];
    private readonly LinkedList<ClientInstance> _byLastRequest = [];
    private volatile Subscriptions _subscriptions = initial;
    private TimeSpan _lastSweep;
    private int _seriesCount;
    private long _dropped;

    public bool HasSubscriptions => !_subscriptions.IsEmpty;

    /// <summary>How many pushed values were not kept.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    public int Count => AfterSweep(() => _byKey.Count);

    private TimeSpan Now => time.GetElapsedTime(0);

    public void Apply(Subscriptions subscriptions)
    {
        lock (_gate)
        {
            _subscriptions = subscriptions;
            while (subscriptions.IsEmpty && _byLastRequest.First is { } oldest)
            {
                Remove(oldest);
            }
        }
    }

    /// <summary>
    /// Runs a decision on the schedule of a client under the lock. A new client that is asked for no metrics is not remembered, so that it cannot displace
    /// those that push; none of its requests is too early.
    /// </summary>
    public T Decide<T>(TelemetryClient client, Func<PushSchedule, TimeSpan, T> decide)
    {
        Subscriptions subscriptions;
        lock (_gate)
        {
            subscriptions = _subscriptions;
            if (Now - _lastSweep > SweepInterval)
            {
                Sweep();
            }

            if (_byKey.TryGetValue(client.Key, out var known) && known.Value.Schedule.IsValidFor(subscriptions))
            {
                return decide(Touch(known).Schedule, Now);
            }
        }

        PushSchedule schedule = new(subscriptions, subscriptions.For(client), client);
        lock (_gate)
        {
            bool isRemembered = HasSubscriptions && (schedule.Requested.Prefixes.Length > 0 || _byKey.ContainsKey(client.Key));
            return decide(isRemembered ? Begin(client, schedule)?.Schedule ?? schedule : schedule, Now);
        }
    }

    /// <summary>Keeps the values of an accepted push.</summary>
    public void Store(TelemetryClient client, OtlpReader push)
    {
        List<(SeriesKey Key, MetricPoint Point)> points = [];
        int dropped = push.Skipped;
        // Java's client reports an average without samples as NaN, and a count in a sliding window as a counter that can fall.
        foreach (var point in push.Points.Where(static point => !double.IsNaN(point.Value) && point is not { Kind: MetricKind.CounterDelta, Value: < 0 }))
        {
            if (SeriesKey.Of(point) is { } key && !(key.IsCounter && point.Value < 0))
            {
                points.Add((key, point));
            }
            else
            {
                dropped++;
            }
        }

        lock (_gate)
        {
            if (_byKey.GetValueOrDefault(client.Key)?.Value is { } instance)
            {
                int before = instance.SeriesCount;
                dropped += instance.Store(points, maxSeries - _seriesCount, Now, time.GetUtcNow());
                _seriesCount += instance.SeriesCount - before;
            }
            else
            {
                dropped += points.Count;
            }
        }

        Interlocked.Add(ref _dropped, dropped);
    }

    /// <summary>The current values of all clients, as gauges and counters. No two have the same name and labels.</summary>
    public List<MetricPoint> Collect() => AfterSweep(() =>
    {
        List<MetricPoint> points = new(_seriesCount);
        foreach (var instance in _byLastRequest)
        {
            instance.Collect(points);
        }

        return points;
    });

    /// <summary>The software and the address of each client that has series.</summary>
    public KeyValuePair<string, string>[][] Describe() =>
        AfterSweep(() => _byLastRequest.Where(static instance => instance.SeriesCount > 0).Select(static instance => instance.Description).ToArray());

    private T AfterSweep<T>(Func<T> read)
    {
        lock (_gate)
        {
            Sweep();
            return read();
        }
    }

    /// <summary>Returns null if there is no memory for a new client.</summary>
    private ClientInstance? Begin(TelemetryClient client, PushSchedule schedule)
    {
        if (!_byKey.TryGetValue(client.Key, out var node))
        {
            long bytes = ClientInstance.BaseBytes + (sizeof(char) * (client.ClientId?.Length ?? 0));
            if (memory.TryReserve(client.Connection.MemoryOwner, MemoryUse.Telemetry, bytes) is not { } lease)
            {
                return null;
            }

            if (_byKey.Count == MaxInstances)
            {
                Remove(_byLastRequest.First!);
            }

            _byKey[client.Key] = node = _byLastRequest.AddLast(new ClientInstance(client, schedule, lease));
        }
        else if (!node.Value.Schedule.IsValidFor(_subscriptions))
        {
            node.Value.Schedule = schedule;
        }

        return Touch(node);
    }

    private ClientInstance Touch(LinkedListNode<ClientInstance> node)
    {
        _byLastRequest.Remove(node);
        _byLastRequest.AddLast(node);
        node.Value.LastRequest = Now;
        return node.Value;
    }

    private void Sweep()
    {
        _lastSweep = Now;
        for (LinkedListNode<ClientInstance>? node = _byLastRequest.First, next; node is not null; node = next)
        {
            next = node.Next;
            if (node.Value.IsExpired(_lastSweep))
            {
                Remove(node);
                continue;
            }

            int before = node.Value.SeriesCount;
            node.Value.Expire(_lastSweep);
            _seriesCount += node.Value.SeriesCount - before;
        }
    }

    private void Remove(LinkedListNode<ClientInstance> node)
    {
        node.Value.Lease.Dispose();
        _byKey.Remove(node.Value.Key);
        _byLastRequest.Remove(node);
        _seriesCount -= node.Value.SeriesCount;
    }
}
