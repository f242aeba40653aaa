using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

[Collection<OnManualClock>]
public sealed class ProducerTelemetryTests : IAsyncLifetime
{
    private const string Sent = "messaging.client.sent.messages";
    private const string Duration = "messaging.client.operation.duration";

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    /// <summary>The id of the client and the name of its topic. Listeners also hear the producers of other tests.</summary>
    private readonly string _name = $"{Guid.NewGuid()}";
    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;
    private readonly MeterReadings _conventions = new(static instrument => instrument.Name is Sent or Duration);
    private readonly MeterReadings _own;

    public ProducerTelemetryTests()
    {
        _cluster = new(_time);
        _own = new(IsOwn);
    }

    private ProducerOptions Options => new()
    {
        BootstrapServers = _cluster.BootstrapServers,
        Dialer = _cluster.Dialer,
        Time = _time,
        ClientId = _name,
        MaxBlockMs = 1000,
    };

    private List<MeterReadings.Reading> Readings =>
        [.. _conventions.All.Where(reading => Equals(reading.Tags.GetValueOrDefault("messaging.destination.name"), _name))];

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync()
    {
        _conventions.Dispose();
        _own.Dispose();
        return _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Metrics_keep_their_labels()
    {
        _cluster.AddTopic(_name);
        await using var producer = new KafkaProducer<string, string>(Options);

        await producer.SendAsync(new(_name, "k", "v")).WaitAsync(Bound);

        Assert.Equal([Sent, Duration], Readings.Select(static reading => reading.Instrument));
        Assert.All(Readings, reading =>
        {
            Assert.DoesNotContain("server.address", reading.Tags.Keys);
            Assert.Equal("0", reading.Tags["messaging.destination.partition.id"]);
        });
    }

    [Fact]
    public async Task Span_names_the_bootstrap_server()
    {
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == KafkaTelemetry.ActivitySourceName,
            Sample = (ref options) => options.Name == $"send {_name}" ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        _cluster.AddTopic(_name);
        await using var producer = new KafkaProducer<string, string>(Options);

        await producer.SendAsync(new(_name, "k", "v")).WaitAsync(Bound);

        Activity span = Assert.Single(spans, span => span.OperationName == $"send {_name}");
        Assert.Equal(_cluster.BootstrapServers, $"{span.GetTagItem("server.address")}:{span.GetTagItem("server.port")}");
    }

    [Fact]
    public async Task Histograms_advise_boundaries_that_fit_their_unit()
    {
        ConcurrentQueue<Instrument> instruments = [];
        _cluster.AddTopic(_name);
        await using var producer = new KafkaProducer<string, string>(Options);
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => instruments.Enqueue(instrument) };

        listener.Start();

        var duration = instruments.OfType<Histogram<double>>().First(static one => one.Name == Duration && one.Description!.Contains("batch's outcome"));
        Assert.Equal([0, 0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10], duration.Advice!.HistogramBucketBoundaries!.Take(15));
        var sizes = instruments.Where(IsOwn).OfType<Histogram<int>>().Select(static size => size.Advice!.HistogramBucketBoundaries!);
        Assert.Equal([(0, 64 << 20), (0, 64 << 20)], sizes.Select(static bounds => (bounds[0], bounds[^1])));
    }

    [Fact]
    public async Task Records_without_metadata_count_as_failed()
    {
        await using var producer = new KafkaProducer<string, string>(Options);
        var copy = new ProducerRecord<byte[]?, byte[]?>(_name, null, null);

        await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(producer.SendAsync(new(_name, "k", "v") { Partition = 77 })));
        await Assert.ThrowsAnyAsync<KafkaException>(() => _time.RunAsync(Task.Run(() => producer.Send(new(_name, "k", "v")))));
        await Assert.ThrowsAnyAsync<KafkaException>(
            () => _time.RunAsync(((ICopyingProducer)producer).CopyAsync(copy, CompressionCodec.None, CancellationToken.None)));

        AssertFailed(3);
    }

    [Fact]
    public async Task Record_that_fails_after_its_Send_has_returned_counts_as_failed()
    {
        _cluster.AddTopic("first");
        await using var producer = new KafkaProducer<string, string>(Options);
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // A callback never blocks.
        producer.Send(new("first", "k", "v"), (_, _) => producer.Send(new(_name, "k", "v"), (_, _) => failed.SetResult()));
        await producer.FlushAsync().WaitAsync(Bound);
        await _time.RunAsync(failed.Task);

        AssertFailed(1);
    }

    [Fact]
    public async Task Records_that_are_refused_at_once_count_as_failed()
    {
        await using var producer = new KafkaProducer<string, string>(Options with { MaxRequestSize = 100 });
        await using var transactional = new KafkaProducer<string, string>(Options with { TransactionalId = "id" });

        await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new(_name, "k", new string('v', 100))));
        Assert.Throws<KafkaException>(() => producer.Send(new(_name, "k", new string('v', 100))));
        Assert.Throws<InvalidOperationException>(() => transactional.Send(new(_name, "k", "v")));

        AssertFailed(3);
    }

    private bool IsOwn(Instrument instrument) => instrument.Meter.Tags?.Any(tag => Equals(tag.Value, _name)) == true;

    private void AssertFailed(int records)
    {
        Assert.Equal(records, _own.Sum("record-error-total"));
        Assert.Empty(Readings);
    }
}
