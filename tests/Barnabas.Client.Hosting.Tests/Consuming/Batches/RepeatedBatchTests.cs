using System.Collections.Concurrent;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Hosting.Tests.Consuming.Batches;

/// <summary>A handler adds 5 to each order that it is given, and fails twice at the third. No attempt may see what an earlier one has added.</summary>
public sealed class RepeatedBatchTests(Cluster cluster)
{
    private readonly string _group = cluster.NewName("group");

    [Theory]
    [InlineData(AfterFailure.Retry, false)]
    [InlineData(AfterFailure.Retry, true)]
    [InlineData(AfterFailure.SkipFailingRecord, true)]
    public async Task Batch_after_a_failure_is_deserialized_again(AfterFailure answer, bool isTransactional)
    {
        var invoicer = new Invoicer(new IOException("The database is down."), answer);
        await using var service = new Instance(cluster.Kafka, _group) { Transactions = isTransactional ? static options => options : null };

        await RunAsync(service, invoicer, new Orders());

        Assert.Equal(answer == AfterFailure.Retry ? [105, 205, 305, 405] : [105, 205, 405], invoicer.Totals);
    }

    [Fact]
    public async Task Batch_of_an_aborted_transaction_is_deserialized_again()
    {
        var invoicer = new Invoicer(new KafkaTimeoutException("A broker has stopped."), AfterFailure.Stop);
        await using var service = new Instance(cluster.Kafka, _group) { Transactions = static options => options };

        await RunAsync(service, invoicer, new Orders());

        Assert.Equal([105, 205, 305, 405], invoicer.Totals);
    }

    [Fact]
    public async Task Interceptors_change_each_attempt_once()
    {
        var invoicer = new Invoicer(new IOException("The database is down."), AfterFailure.Retry);
        var tax = new Interceptor(static record => (record.Value.Total += 10) > 0);
        await using var service = new Instance(cluster.Kafka, _group) { Consumer = options => options with { Interceptors = [tax] } };

        await RunAsync(service, invoicer, new Orders());

        Assert.Equal([115, 215, 315, 415], invoicer.Totals);
    }

    [Fact]
    public async Task Interceptor_that_drops_duplicates_loses_no_record()
    {
        var invoicer = new Invoicer(new IOException("The database is down."), AfterFailure.Retry);
        HashSet<long> seen = [];
        var once = new Interceptor(record => seen.Add(record.Offset));
        await using var service = new Instance(cluster.Kafka, _group) { Consumer = options => options with { Interceptors = [once] } };

        await RunAsync(service, invoicer, new Orders());

        Assert.Equal([1, 2, 3, 4], invoicer.Totals.Select(static total => total / 100));
        Assert.Contains(service.Log, static line => line.StartsWith("An interceptor returned other records", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Batch_is_polled_again_if_its_deserializer_fails_the_second_time()
    {
        var invoicer = new Invoicer(new IOException("The database is down."), AfterFailure.Retry);
        await using var service = new Instance(cluster.Kafka, _group);

        await RunAsync(service, invoicer, new Orders(failingCall: 5));

        Assert.Equal([105, 205, 305, 405], invoicer.Totals);
        Assert.Contains(service.Log, static line => line.Contains("cannot deserialize a repeated batch", StringComparison.Ordinal));
    }

    private async Task RunAsync(Instance service, Invoicer invoicer, Orders deserializer)
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = cluster.Kafka.CreateProducer<string, byte[]>();
        foreach (byte hundreds in (byte[])[1, 2, 3, 4])
        {
            await producer.SendAsync(new(topic, "alice", [hundreds]));
        }

        await service.StartBatchesAsync<Invoicer, Order>(Instance.Reading(topic), invoicer, deserializer);
        await cluster.Kafka.ConsumedAsync(_group, topic, Cluster.Bound);
    }

    private sealed class Order
    {
        public int Total { get; set; }
    }

    private sealed class Orders(int failingCall = 0) : IDeserializer<Order>
    {
        private int _calls;

        public Order Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) =>
            ++_calls == failingCall ? throw new IOException("The key service is down.") : new Order { Total = 100 * bytes[0] };
    }

    private sealed class Interceptor(Func<ConsumerRecord<string, Order>, bool> keeps) : IConsumerInterceptor<string, Order>
    {
        public ConsumerRecords<string, Order> OnConsume(ConsumerRecords<string, Order> records) => new(records.Where(keeps));

        public void OnCommit(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
        {
        }
    }

    private sealed class Invoicer(Exception outage, AfterFailure answer) : IBatchHandler<string, Order>
    {
        private int _failures;

        public ConcurrentQueue<int> Totals { get; } = [];

        public Task HandleAsync(ConsumerRecords<string, Order> records, CancellationToken cancellation)
        {
            List<int> totals = [.. records.Select(static record => record.Value.Total += 5)];
            if (records.Any(static record => record.Offset == 2) && ++_failures <= 2)
            {
                throw outage;
            }

            totals.ForEach(Totals.Enqueue);
            return Task.CompletedTask;
        }

        public ValueTask<AfterFailure> OnFailureAsync(ConsumerRecords<string, Order> records, Exception failure, int attempt, CancellationToken cancellation) =>
            new(answer);
    }
}
