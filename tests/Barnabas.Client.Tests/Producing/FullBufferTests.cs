using System.Buffers;
using System.Text;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Apis;
using Barnabas.Testing.Fakes;
using Barnabas.Testing.Time;

namespace Barnabas.Client.Tests.Producing;

/// <summary>A producer whose <c>buffer.memory</c> is used up, against brokers that do what the test says.</summary>
[Collection<OnManualClock>]
public sealed class FullBufferTests : IAsyncLifetime
{
    private const int BufferMemory = 40_000;
    private static readonly string Kilobyte = new('x', 1000);

    private readonly ManualTime _time = new() { RunsAlone = true };
    private readonly FakeCluster _cluster;

    public FullBufferTests()
    {
        _cluster = new(_time);
        _cluster.AddTopic("t");
    }

    public ValueTask InitializeAsync() => default;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("t")]
    [InlineData("a topic that does not exist")]
    public async Task Sends_that_nobody_awaits_are_refused_when_as_much_waits_as_the_buffer_holds(string topic)
    {
        var producer = Producer(static options => options with { MaxBlockMs = 10_000 });
        await _time.RunAsync(producer.SendAsync(new("t", "k", "1")));
        _cluster.On(ApiKey.Produce, FakeReply.Never);
        List<Task> sends = [];
        Task sending = Task.Run(() =>
        {
            while (sends.Count < 1000 && sends is [] or [.., { IsFaulted: false }])
            {
                sends.Add(producer.SendAsync(new(topic, "k", Kilobyte)));
            }
        });

        // Counted before any time passes, because sends that time out make room for more.
        await _time.IdleAsync();
        Assert.InRange(sends.Count, 10, 2 * BufferMemory / Kilobyte.Length);

        await _time.RunAsync(sending, TimeSpan.FromSeconds(11));
        var refused = await Assert.ThrowsAsync<KafkaTimeoutException>(() => sends[^1]);
        Assert.Contains("max.block.ms", refused.Message, StringComparison.Ordinal);
        await _time.RunAsync(producer.CloseAsync(TimeSpan.Zero));
    }

    [Fact]
    public async Task Record_is_serialized_once_however_long_it_waits()
    {
        const int count = 300;
        int serialized = 0;
        await using var producer = Producer(options => options with
        {
            ValueSerializer = Serializers.From<string>((value, target) =>
            {
                Interlocked.Increment(ref serialized);
                target.Write(Encoding.UTF8.GetBytes(value));
            }),
        });

        await _time.RunAsync(Task.Run(() => Task.WhenAll(Enumerable.Range(0, count).Select(_ => producer.SendAsync(new("t", "k", Kilobyte))))));

        Assert.Equal(count, serialized);
        Assert.Equal(count, _cluster.Partition("t", 0).EndOffset);
    }

    [Fact]
    public async Task Callback_may_send_though_the_buffer_is_full()
    {
        const int count = 200;
        await using var producer = Producer();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int delivered = 0;
        void Count(RecordMetadata metadata, KafkaException? error)
        {
            if (error is null && Interlocked.Increment(ref delivered) == 2 * count)
            {
                done.SetResult();
            }
        }

        // While these fill the buffer, each callback sends another record: by a call that blocks anywhere else.
        Task sending = Task.Run(() =>
        {
            for (int i = 0; i < count; i++)
            {
                producer.Send(new("t", "k", Kilobyte), (metadata, error) =>
                {
                    Count(metadata, error);
                    producer.Send(new("t", "k", Kilobyte), Count);
                });
            }
        });

        await _time.RunAsync(Task.WhenAll(sending, done.Task));
        Assert.Equal(2 * count, _cluster.Partition("t", 0).EndOffset);
    }

    private KafkaProducer<string, string> Producer(Func<ProducerOptions, ProducerOptions>? change = null)
    {
        var options = new ProducerOptions
        {
            BootstrapServers = _cluster.BootstrapServers,
            Dialer = _cluster.Dialer,
            Time = _time,
            LingerMs = 0,
            BufferMemory = BufferMemory,
            BatchSize = 4000,
            DeliveryTimeoutMs = int.MaxValue,
        };
        return new(change is null ? options : change(options));
    }
}
