using Barnabas.Broker.Configuration;
using Barnabas.Memory;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Telemetry;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// What the broker keeps about one client instance: its schedule and its latest values. Guarded by the lock of <see cref="ClientInstances"/>.
/// </summary>
internal sealed class ClientInstance
{
    public const int MaxSeries = 4000;

    /// <summary>An estimate for an instance without series.</summary>
    public const int BaseBytes = 2048;

    private const int MaxLabelLength = 255;

    private static readonly TimeSpan ShortestLifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<SeriesKey, Series> _series = [];
    private readonly KeyValuePair<string, string>[] _identity;

    public ClientInstance(TelemetryClient client, PushSchedule schedule, MemoryLease lease)
    {
        Lease = lease;
        (Key, Schedule) = (client.Key, schedule);
        _identity =
            [Label(ClientSelector.InstanceId), Label(ClientSelector.ClientId), new(SeriesKey.PrincipalLabel, Shortened(client.Connection.PrincipalText))];
        Description =
            [_identity[0], _identity[2], Label(ClientSelector.SoftwareName), Label(ClientSelector.SoftwareVersion), Label(ClientSelector.SourceAddress)];

        KeyValuePair<string, string> Label(string property) => new(property, Shortened(client.ValueOf(property) ?? ""));
    }

    public (Guid, string) Key { get; }

    /// <summary>The instance id and the principal, which together identify the client, and the labels that are not repeated in each series.</summary>
    public KeyValuePair<string, string>[] Description { get; }

    /// <summary>Grows and shrinks with the series.</summary>
    public MemoryLease Lease { get; }

    public PushSchedule Schedule { get; set; }

    public TimeSpan LastRequest { get; set; }

    public int SeriesCount => _series.Count;

    /// <summary>After the last push of a client that closes, its values stay just long enough for a scrape.</summary>
    private TimeSpan Lifetime =>
        Schedule.IsTerminated || 3 * Schedule.Requested.Interval < ShortestLifetime ? ShortestLifetime : 3 * Schedule.Requested.Interval;

    public bool IsExpired(TimeSpan now) => now - LastRequest > Lifetime;

    /// <summary>Removes the series that the client no longer pushes, although it may still ask for subscriptions.</summary>
    public void Expire(TimeSpan now) => Remove(series => now - series.Pushed > Lifetime);

    /// <summary>Applies a push, and returns how many of its values were dropped.</summary>
    /// <param name="points">The values with their keys.</param>
    /// <param name="room">How many more series the broker may keep.</param>
    /// <param name="now">The monotonic time.</param>
    /// <param name="date">The start of new counters.</param>
    public int Store(List<(SeriesKey Key, MetricPoint Point)> points, int room, TimeSpan now, DateTimeOffset date)
    {
        int limit = Math.Min(MaxSeries, _series.Count + room), dropped = 0;

        // A gauge that a push lacks is gone, such as the lag of a revoked partition. A sum may be left out because it has not changed.
        HashSet<SeriesKey> pushed = [.. points.Select(static point => point.Key)];
        Remove(series => series.Kind == MetricKind.Gauge && !pushed.Contains(series.Key));
        foreach (var (key, point) in points)
        {
            bool isKnown = _series.TryGetValue(key, out var series);
            double value = point.Value + (point.Kind is MetricKind.CounterDelta or MetricKind.GaugeDelta ? series.Value : 0);
            if (!double.IsFinite(value) || (!isKnown && (_series.Count >= limit || !Lease.TryGrow(key.Bytes))))
            {
                dropped++;
                continue;
            }

            _series[key] = new(isKnown ? series.Key : key, point.Kind, value, isKnown && value >= series.Value ? series.Start : date, now);
        }

        return dropped;
    }

    /// <summary>Adds the current values, with sums as totals.</summary>
    public void Collect(List<MetricPoint> into)
    {
        foreach (var (key, series) in _series)
        {
            var kind = key.IsCounter ? MetricKind.Counter : MetricKind.Gauge;
            into.Add(new(key.Name, kind, series.Value, [.. _identity, .. key.Labels]) { Start = series.Start });
        }
    }

    private static string Shortened(string text) => SeriesKey.Printable(PrintableText.Truncate(text, MaxLabelLength));

    private void Remove(Predicate<Series> isGone)
    {
        int before = _series.Count;
        foreach (var (key, series) in _series)
        {
            if (isGone(series))
            {
                _series.Remove(key);
                Lease.Shrink(key.Bytes);
            }
        }

        // Otherwise every instance could keep the table of its largest push.
        if (_series.Count < before)
        {
            _series.TrimExcess();
        }
    }

    private readonly record struct Series(SeriesKey Key, MetricKind Kind, double Value, DateTimeOffset Start, TimeSpan Pushed);
}
