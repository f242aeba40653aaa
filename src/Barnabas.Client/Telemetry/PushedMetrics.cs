using Barnabas.Protocol.Telemetry;

namespace Barnabas.Client.Telemetry;

/// <summary>
/// The metrics that a client can push to the brokers (KIP-714), under the names of Kafka's Java client. They are declared while the client is created, and
/// updated once per batch or request. Totals always count, so that the first push includes what came before the subscription. Samples are taken only while
/// there is a subscription, and cover the time since the previous push. Updates are thread-safe; one loop collects.
/// </summary>
/// <param name="client">The part of the names that says which kind of client this is.</param>
/// <param name="resource">Labels for all metrics; those without a value are left out.</param>
internal sealed class PushedMetrics(string client, params (string Label, string? Value)[] resource)
{
    private readonly string _prefix = $"org.apache.kafka.{client}.";
    private readonly List<Total> _totals = [];
    private readonly List<(string Name, Func<IEnumerable<(double Value, KeyValuePair<string, string>[] Labels)>> Read)> _gauges = [];
    private readonly List<Samples> _samples = [];
    private volatile bool _isOn;

    /// <summary>Whether a subscription asks for any metrics.</summary>
    public bool IsOn
    {
        get => _isOn;
        set => _isOn = value;
    }

    public IEnumerable<KeyValuePair<string, string>> Resource =>
        resource.Where(static one => !string.IsNullOrEmpty(one.Value)).Select(static one => KeyValuePair.Create(one.Label, one.Value!));

    /// <summary>Declares <c>NAME.total</c> and <c>NAME.rate</c>.</summary>
    public Total AddTotal(string name, Func<long>? read = null)
    {
        _totals.Add(new(_prefix + name, read));
        return _totals[^1];
    }

    /// <summary>Declares <c>NAME.avg</c> and <c>NAME.max</c>.</summary>
    public Samples AddSamples(string name)
    {
        _samples.Add(new(this, _prefix + name));
        return _samples[^1];
    }

    public void AddGauge(string name, Func<double> read) => AddGauges(name, () => [(read(), [])]);

    public void AddGauges(string name, Func<IEnumerable<(double Value, KeyValuePair<string, string>[] Labels)>> read) => _gauges.Add((_prefix + name, read));

    /// <summary>Reads all metrics, totals first, and begins new samples. The totals' deltas are repeated until <see cref="Commit"/>.</summary>
    /// <param name="isDelta">Whether totals are sent as their growth since the last commit.</param>
    /// <param name="start">When the client was created or, for deltas, the time of the last commit.</param>
    /// <param name="elapsed">The time since the last commit, for the rates.</param>
    public List<MetricPoint> Collect(bool isDelta, DateTimeOffset start, TimeSpan elapsed)
    {
        List<MetricPoint> points = [];
        _totals.ForEach(total => total.Collect(points, isDelta, start, elapsed));
        _samples.ForEach(samples => samples.Collect(points));
        points.AddRange(_gauges.SelectMany(static gauge => gauge.Read().Select(one => new MetricPoint(gauge.Name, MetricKind.Gauge, one.Value, one.Labels))));
        return points;
    }

    /// <summary>Notes that a broker has, or may have, received the last collection.</summary>
    public void Commit() => _totals.ForEach(static total => total.Commit());

    internal sealed class Total(string name, Func<long>? read)
    {
        private long _value;
        private long _collected;
        private long _committed;

        public void Add(long count) => Interlocked.Add(ref _value, count);

        public void Collect(List<MetricPoint> into, bool isDelta, DateTimeOffset start, TimeSpan elapsed)
        {
            _collected = read?.Invoke() ?? Interlocked.Read(ref _value);
            long growth = _collected - _committed;
            into.Add(new($"{name}.total", isDelta ? MetricKind.CounterDelta : MetricKind.Counter, isDelta ? growth : _collected, []) { Start = start });
            into.Add(new($"{name}.rate", MetricKind.Gauge, growth / Math.Max(elapsed.TotalSeconds, 0.001), []));
        }

        public void Commit() => _committed = _collected;
    }

    internal sealed class Samples(PushedMetrics owner, string name)
    {
        private const int NoNode = -1;

        private readonly Lock _gate = new();
        private readonly Dictionary<int, (double Sum, double Max, long Count)> _byNode = [];

        public void Record(double value, int node = NoNode)
        {
            if (!owner.IsOn)
            {
                return;
            }

            lock (_gate)
            {
                var (sum, max, count) = _byNode.GetValueOrDefault(node);
                _byNode[node] = (sum + value, Math.Max(max, value), count + 1);
            }
        }

        public void Collect(List<MetricPoint> into)
        {
            lock (_gate)
            {
                foreach (var (node, (sum, max, count)) in _byNode)
                {
                    KeyValuePair<string, string>[] labels = node == NoNode ? [] : [new("node_id", $"node-{node}")];
                    into.Add(new($"{name}.avg", MetricKind.Gauge, sum / count, labels));
                    into.Add(new($"{name}.max", MetricKind.Gauge, max, labels));
                }

                _byNode.Clear();
            }
        }
    }
}
