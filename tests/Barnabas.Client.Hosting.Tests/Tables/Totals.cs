using System.Globalization;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Tables;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Tables;

/// <summary>A topic of payments, the compacted topic of their totals, and the exactly-once services between the two.</summary>
internal sealed class Totals(Cluster cluster)
{
    public KafkaCluster Kafka => cluster.Kafka;

    public string Input { get; } = cluster.NewName("payments");

    public string Topic { get; } = cluster.NewName("totals");

    public string Group { get; } = cluster.NewName("group");

    public ConsumerServiceOptions Service => Instance.Reading(Input);

    public static int ValueOf(KafkaTable<string, string> table, string key) =>
        int.Parse(table.GetValueOrDefault(key, "0"), CultureInfo.InvariantCulture);

    /// <summary>Counts a record under its key.</summary>
    public static Task Count(KafkaTable<string, string> table, ConsumerRecord<string, string> record)
    {
        table.Set(record.Key, $"{ValueOf(table, record.Key) + 1}");
        return Task.CompletedTask;
    }

    public static KafkaTable<string, string> TableOf(Instance instance) => instance.Host.Services.GetRequiredService<KafkaTable<string, string>>();

    public static async Task<Exception> FailureOfAsync(params Instance[] instances)
    {
        Task ended = await Task.WhenAny(
            from instance in instances
            from service in instance.Host.Services.GetServices<IHostedService>().OfType<ConsumerService>()
            select service.ExecuteTask!).WaitAsync(Cluster.Bound);
        return await Assert.ThrowsAnyAsync<Exception>(() => ended);
    }

    public async Task CreateAsync(int partitions = 1, int tablePartitions = 1)
    {
        await Kafka.CreateTopicAsync(Input, partitions);
        await Kafka.CreateTopicAsync(Topic, tablePartitions, ("cleanup.policy", "compact"));
    }

    public Instance NewInstance(string member = "first", Func<ConsumerOptions, ConsumerOptions>? consumer = null) =>
        new(Kafka, Group, member) { Transactions = static options => options, Consumer = consumer ?? (static options => options) };

    /// <summary>Starts a service with a handler of single records.</summary>
    public Task<Instance> StartAsync(
        Func<KafkaTable<string, string>, ConsumerRecord<string, string>, Task> handle,
        ConsumerServiceOptions? service = null,
        Instance? instance = null,
        KafkaTableOptions? table = null) =>
        (instance ?? NewInstance()).StartAsync<string>(
            service ?? Service,
            handlers => handlers.Handle((record, services, _) => handle(services.GetRequiredService<KafkaTable<string, string>>(), record)),
            services => services.AddKafkaTable<string, string>(Topic, options: table));

    public Task<Instance> StartBatchesAsync(Action<Instance, ConsumerRecords<string, string>> handle)
    {
        Instance instance = NewInstance();
        return instance.StartAsync<string>(
            Service,
            static handlers => handlers.HandleBatches<Batches>(),
            services => services.AddKafkaTable<string, string>(Topic).AddSingleton(new Batches(records => handle(instance, records))));
    }

    /// <summary>Sends a payment for each key.</summary>
    public async Task SendAsync(int partition, params IEnumerable<string> keys)
    {
        await using var producer = Kafka.CreateProducer<string, string>();
        await Task.WhenAll(keys.Select(key => producer.SendAsync(new(Input, partition, null, key, "1")))).WaitAsync(Cluster.Bound);
    }

    public Task CommittedIsAsync(int partition, long offset) => Poll.UntilAsync(
        $"{Input}-{partition}@{offset} is committed", Cluster.Bound, async () => await Kafka.CommittedAsync(Group, Input, partition) == offset);

    /// <summary>Returns the committed totals as "key=value" by key, once the group has committed so many payments.</summary>
    public async Task<string[]> AfterAsync(long payments)
    {
        await Poll.UntilAsync($"{payments} payments are committed", Cluster.Bound, async () =>
            (await Kafka.Admin.ListConsumerGroupOffsetsAsync(Group)).Values.Sum(static found => found.IsSuccess ? found.Value?.Offset : 0) == payments);
        await using var table = new KafkaTable<string, string>(Topic, new() { BootstrapServers = Kafka.BootstrapServers });
        await table.WaitUntilReadyAsync().WaitAsync(Cluster.Bound);
        return [.. table.Select(static pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal)];
    }

    /// <summary>Keeps all tables from reading later records, until the result is disposed.</summary>
    public async Task<IAsyncDisposable> HoldUpAsync()
    {
        var producer = Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = cluster.NewName("stuck") });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(new(Topic, 0, null, "stuck", "0"));
        return producer;
    }

    private sealed class Batches(Action<ConsumerRecords<string, string>> handle) : IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation)
        {
            handle(records);
            return Task.CompletedTask;
        }

        public ValueTask<AfterFailure> OnFailureAsync(
            ConsumerRecords<string, string> records, Exception failure, int attempt, CancellationToken cancellation) => new(AfterFailure.Skip);
    }
}
