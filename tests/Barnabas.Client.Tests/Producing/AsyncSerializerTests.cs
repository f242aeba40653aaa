using System.Buffers;
using System.Text;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>Serializers that fetch a schema first, as those of a schema registry do.</summary>
[Collection<OnManualClock>]
public sealed class AsyncSerializerTests : IAsyncLifetime
{
    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;

    public AsyncSerializerTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("t");
    }

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Records_keep_the_order_of_their_sends_while_the_first_waits_for_its_schema()
    {
        var registry = new Registry();
        await using var producer = new KafkaProducer<string, string>(new()
        {
            BootstrapServers = _cluster.BootstrapServers,
            Dialer = _cluster.Dialer,
            Time = _time,
            LingerMs = 0,
            ValueSerializer = registry,
        });
        await _time.RunAsync(producer.PartitionsForAsync("t"));

        Task<RecordMetadata>[] sent = [.. Enumerable.Range(0, 5).Select(i => producer.SendAsync(new("t", "k", $"{i}")))];
        Assert.DoesNotContain(sent, static send => send.IsCompleted);
        registry.Schema.SetResult();

        Assert.Equal([0, 1, 2, 3, 4], (await _time.RunAsync(Task.WhenAll(sent))).Select(static metadata => (int)metadata.Offset));
        Assert.Equal(new SerializationContext("t", RecordPart.Value, null), registry.Context);
    }

    [Fact]
    public async Task Failure_of_the_registry_fails_the_send_alone()
    {
        var registry = new Registry();
        await using var producer = new KafkaProducer<string, string>(new()
        {
            BootstrapServers = _cluster.BootstrapServers,
            Dialer = _cluster.Dialer,
            Time = _time,
            LingerMs = 0,
            ValueSerializer = registry,
        });
        Task<RecordMetadata> refused = producer.SendAsync(new("t", "k", "1"));
        registry.Schema.SetException(new InvalidDataException("no schema"));
        await Assert.ThrowsAsync<InvalidDataException>(() => _time.RunAsync(refused));
        registry.Schema = new();
        registry.Schema.SetResult();

        Assert.Equal(0, (await _time.RunAsync(producer.SendAsync(new("t", "k", "2")))).Offset);
    }

    private sealed class Registry : IAsyncSerializer<string>, IAsyncDeserializer<string>
    {
        public TaskCompletionSource Schema { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public SerializationContext Context { get; private set; }

        public async ValueTask SerializeAsync(string value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation)
        {
            Context = context;
            // Only the first has to wait: the schema is known from then on.
            await Schema.Task;
            target.Write(Encoding.UTF8.GetBytes(value));
        }

        public async ValueTask<string> DeserializeAsync(ReadOnlyMemory<byte> bytes, bool isNull, SerializationContext context)
        {
            await Schema.Task;
            return $"{context.Part} {Encoding.UTF8.GetString(bytes.Span)}";
        }
    }

    [Fact]
    public async Task Asynchronous_deserializer_can_be_set_in_place_of_a_synchronous_one()
    {
        var registry = new Registry();
        IDeserializer<string> keys = BuiltInSerialization.Resolve<string>("key.deserializer", (IDeserializer)registry);
        Task<string> reading = Task.Run(() => keys.Deserialize("k"u8, false, new SerializationContext("t", RecordPart.Key, null)));
        registry.Schema.SetResult();
        Assert.Equal("Key k", await reading);
    }
}
