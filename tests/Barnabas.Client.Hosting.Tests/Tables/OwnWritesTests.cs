using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Transactions;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Tables;

/// <summary>What the handlers of an exactly-once service see of their own writes, and what other code sees.</summary>
public sealed class OwnWritesTests(Cluster cluster) : IAsyncLifetime
{
    private readonly Totals _totals = new(cluster);

    public async ValueTask InitializeAsync() => await _totals.CreateAsync(partitions: 2);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task A_batch_handler_that_sends_its_totals_with_the_producer_counts_every_record()
    {
        await _totals.Kafka.FillAsync(_totals.Input, 6000, keys: 3);
        await using var service = await _totals.StartBatchesAsync((instance, records) =>
        {
            foreach (var ofKey in records.GroupBy(static record => record.Key))
            {
                instance.Producer.Send(new(_totals.Topic, ofKey.Key, $"{Totals.ValueOf(Totals.TableOf(instance), ofKey.Key) + ofKey.Count()}"));
            }
        });

        Assert.Equal(["0=2000", "1=2000", "2=2000"], await _totals.AfterAsync(6000));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_of_single_records_sees_the_sends_of_its_transaction(bool hasWaitingSerializer)
    {
        await _totals.Kafka.FillAsync(_totals.Input, 600, keys: 2);
        await using var service = new Instance(_totals.Kafka, _totals.Group)
        {
            Transactions = options => hasWaitingSerializer ? options with { ValueSerializer = new WaitingSerializer() } : options,
        };
        await _totals.StartAsync(
            (table, record) =>
            {
                _ = service.Producer.SendAsync(new(_totals.Topic, record.Key, $"{Totals.ValueOf(table, record.Key) + 1}"));
                return Task.CompletedTask;
            },
            instance: service);

        Assert.Equal(["0=300", "1=300"], await _totals.AfterAsync(600));
    }

    [Fact]
    public async Task The_sends_of_a_wrapped_producer_count_too()
    {
        await _totals.Kafka.FillAsync(_totals.Input, 100);
        await using var producer = _totals.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = _totals.Group });
        await using var service = await _totals.StartAsync(
            Totals.Count, _totals.Service with { TransactionalProducer = _ => new Wrapper(producer) }, new Instance(_totals.Kafka, _totals.Group));

        Assert.Equal(["0=100"], await _totals.AfterAsync(100));
    }

    [Theory]
    [InlineData(false, "0=300")]
    [InlineData(true, "0=299")]
    public async Task The_writes_of_a_failed_attempt_do_not_count(bool hasDeadLetter, string total)
    {
        await _totals.Kafka.FillAsync(_totals.Input, 300);
        int attempts = 0;
        await using var service = await _totals.StartAsync(
            async (table, record) =>
            {
                await Totals.Count(table, record);
                if (record.Offset == 50 && (++attempts <= 2 || hasDeadLetter))
                {
                    throw new IOException("after the write");
                }
            },
            _totals.Service with { Retries = 2, DeadLetters = hasDeadLetter });

        Assert.Equal([total], await _totals.AfterAsync(300));
    }

    [Fact]
    public async Task Other_code_sees_a_write_only_after_the_commit()
    {
        TaskCompletionSource written = new(), checkedOutside = new(), laterWritten = new();
        Task<bool>? leftRunning = null;
        await using var service = await _totals.StartAsync(async (table, record) =>
        {
            if (record.Key == "first")
            {
                leftRunning = Task.Run(async () =>
                {
                    await laterWritten.Task;
                    return table.ContainsKey("second");
                });
                return;
            }

            table.Set("second", "1");
            written.SetResult();
            await checkedOutside.Task;
        });
        await _totals.SendAsync(0, "first");
        await _totals.CommittedIsAsync(0, 1);
        await _totals.SendAsync(0, "second");
        await written.Task.WaitAsync(Cluster.Bound);

        KafkaTable<string, string> outside = Totals.TableOf(service);
        laterWritten.SetResult();
        (bool, bool, int, int) seen = (await leftRunning!, outside.ContainsKey("second"), outside.Count, outside.Keys.ToArray().Length);
        Exception? refusal = Record.Exception(() => outside.Set("other", "1"));
        checkedOutside.SetResult();

        Assert.Equal((false, false, 0, 0), seen);
        Assert.Contains("TransactionalProducer", Assert.IsType<InvalidOperationException>(refusal).Message);
        await Poll.UntilAsync("the table has the key", Cluster.Bound, () => outside.ContainsKey("second"));
    }

    [Fact]
    public async Task Counts_and_enumerations_combine_the_topic_with_committed_and_open_writes()
    {
        await _totals.Kafka.FillAsync(_totals.Topic, 3, keys: 3);
        ConcurrentQueue<string> seen = [];
        await using var service = await _totals.StartAsync((table, record) =>
        {
            table.Remove($"{record.Offset}");
            table.Remove("never there");
            table.Set("2", $"v{record.Offset}");
            table.Set($"new{record.Offset}", "n");
            string pairs = string.Join(' ', table.Select(static pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal));
            seen.Enqueue($"{table.Count} {table.Keys.Count()} {table.Values.Count()} {table.ContainsKey("0")} {pairs}");
            return Task.CompletedTask;
        });
        await _totals.SendAsync(0, "a");
        await _totals.CommittedIsAsync(0, 1);
        await using (await _totals.HoldUpAsync())
        {
            await _totals.SendAsync(0, "a");
            await _totals.CommittedIsAsync(0, 2);
            await _totals.SendAsync(0, "a");
            await _totals.CommittedIsAsync(0, 3);
        }

        Assert.Equal(
            ["3 3 3 False 1=1 2=v0 new0=n", "3 3 3 False 2=v1 new0=n new1=n", "4 4 4 False 2=v2 new0=n new1=n new2=n"], seen.Distinct());
        Assert.Equal(["2=v2", "new0=n", "new1=n", "new2=n"], await _totals.AfterAsync(3));
    }

    [Fact]
    public async Task A_later_record_of_another_writer_replaces_an_own_write()
    {
        await using var service = await _totals.StartAsync(Totals.Count);
        await _totals.SendAsync(0, "a");
        await _totals.CommittedIsAsync(0, 1);

        await using var producer = _totals.Kafka.CreateProducer<string, string>();
        await Totals.TableOf(service).WaitForAsync(await producer.SendAsync(new(_totals.Topic, "a", "100")));
        await _totals.SendAsync(0, "a");

        Assert.Equal(["a=101"], await _totals.AfterAsync(2));
    }

    [Fact]
    public async Task One_transaction_writes_tables_of_several_types_and_a_handler_may_reuse_its_key()
    {
        string sums = _totals.Topic, counts = cluster.NewName("counts");
        await _totals.Kafka.CreateTopicAsync(counts, 1, ("cleanup.policy", "compact"));
        await _totals.Kafka.FillAsync(_totals.Input, 200, keys: 2);
        byte[] buffer = new byte[1];
        await using var service = await _totals.NewInstance().StartAsync<string>(
            _totals.Service,
            handlers => handlers.Handle((record, services, _) =>
            {
                var byName = services.GetRequiredService<KafkaTable<string, Sum>>();
                var byBytes = services.GetRequiredService<KafkaTable<byte[], long>>();
                buffer[0] = (byte)record.Key[0];
                byName.Set(record.Key, new Sum((byName.GetValueOrDefault(record.Key)?.Cents ?? 0) + record.Number()));
                byBytes.Set(buffer, byBytes.GetValueOrDefault(buffer) + 1);
                if (record.Number() == 199)
                {
                    byBytes.Remove(buffer);
                }

                return Task.CompletedTask;
            }),
            services => services
                .AddKafkaTable<byte[], long>(counts)
                .AddKafkaTable<string, Sum>(
                    sums, static options => options with { ValueDeserializer = Deserializers.Json<Sum>() }, new() { ValueSerializer = Serializers.Json<Sum>() }));
        await _totals.AfterAsync(200);

        var named = service.Host.Services.GetRequiredService<KafkaTable<string, Sum>>();
        var counted = service.Host.Services.GetRequiredService<KafkaTable<byte[], long>>();
        await Task.WhenAll(named.WaitUntilCurrentAsync(), counted.WaitUntilCurrentAsync());
        Assert.Equal((9900, 10000), (named["0"].Cents, named["1"].Cents));
        Assert.Equal((1, 100), (counted.Count, counted["0"u8.ToArray()]));
    }

    [Theory]
    [InlineData(false, typeof(ClientConfigurationException), "KafkaTableOptions.ValueSerializer")]
    [InlineData(true, typeof(ArgumentException), "could not read the value of the key 'a' back")]
    public async Task A_value_that_the_table_could_not_read_is_not_written(bool hasSerializer, Type type, string text)
    {
        await _totals.SendAsync(0, "a");
        await using var service = await _totals.NewInstance().StartAsync<string>(
            _totals.Service,
            static handlers => handlers.Handle(static (record, services, _) =>
                Totals.Count(services.GetRequiredService<KafkaTable<string, string>>(), record)),
            services => services.AddKafkaTable<string, string>(
                _totals.Topic,
                static options => options with { ValueDeserializer = Deserializers.Json<string>() },
                new() { ValueSerializer = hasSerializer ? Serializers.Utf8 : null }));

        Exception failure = await Totals.FailureOfAsync(service);
        Assert.IsType(type, failure);
        Assert.Contains(text, failure.Message);
    }

    [Fact]
    public async Task A_value_that_was_changed_in_place_stops_the_service_before_a_retry_counts_twice()
    {
        await _totals.SendAsync(0, "a", "a");
        await using var service = await _totals.NewInstance().StartAsync<string>(
            _totals.Service with { Retries = int.MaxValue },
            static handlers => handlers.Handle(static (record, services, _) =>
            {
                var table = services.GetRequiredService<KafkaTable<string, List<long>>>();
                List<long> offsets = table.GetValueOrDefault(record.Key) ?? [];
                offsets.Add(record.Offset);
                table.Set(record.Key, offsets);
                return Task.CompletedTask;
            }),
            services => services.AddKafkaTable<string, List<long>>(
                _totals.Topic,
                static options => options with { ValueDeserializer = Deserializers.Json<List<long>>() },
                new() { ValueSerializer = Serializers.Json<List<long>>() }));

        Assert.Contains("to the object that the table holds", (await Totals.FailureOfAsync(service)).Message);
        Assert.Equal(["a=[0]"], await _totals.AfterAsync(1));
    }

    [Fact]
    public async Task A_topic_whose_totals_would_expire_stops_the_service_until_it_is_compacted()
    {
        await SetPolicyAsync("delete");
        await _totals.SendAsync(0, "a");
        await using (var refused = await _totals.StartAsync(Totals.Count, _totals.Service with { Retries = int.MaxValue }))
        {
            Assert.Contains($"{_totals.Topic}, but that topic is not compacted", (await Totals.FailureOfAsync(refused)).Message);
        }

        await SetPolicyAsync("compact");
        await using var service = await _totals.StartAsync(Totals.Count);

        Assert.Equal(["a=1"], await _totals.AfterAsync(1));

        async Task SetPolicyAsync(string policy)
        {
            var changes = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
            {
                [ConfigResource.Topic(_totals.Topic)] = [ConfigAlteration.Set("cleanup.policy", policy)],
            };
            (await _totals.Kafka.Admin.IncrementalAlterConfigsAsync(changes)).EnsureSuccess();
        }
    }

    [Fact]
    public async Task A_handler_does_not_wait_for_its_own_transaction()
    {
        await _totals.Kafka.FillAsync(_totals.Input, 5);
        await using var service = _totals.NewInstance();
        await _totals.StartAsync(
            async (table, record) =>
            {
                var sent = await service.Producer.SendAsync(new(_totals.Topic, record.Key, $"{Totals.ValueOf(table, record.Key) + 1}"));
                await Totals.Count(table, record);
                await table.WaitForAsync(sent);
                await table.WaitUntilCurrentAsync();
            },
            instance: service);

        Assert.Equal(["0=10"], await _totals.AfterAsync(5));
    }

    [Fact]
    public async Task A_table_that_the_host_does_not_know_takes_part_too()
    {
        await _totals.Kafka.FillAsync(_totals.Input, 200);
        await using var table = new KafkaTable<string, string>(_totals.Topic, new() { BootstrapServers = _totals.Kafka.BootstrapServers });
        await table.WaitUntilReadyAsync();
        await using var service = await _totals.NewInstance().StartAsync(_totals.Service, (record, _) => Totals.Count(table, record));

        Assert.Equal(["0=200"], await _totals.AfterAsync(200));
        Assert.Empty(service.Log);
    }

    [Fact]
    public async Task A_table_without_its_topic_does_not_hold_up_a_service_that_never_uses_it()
    {
        await _totals.SendAsync(0, "a");
        await using var service = await _totals.NewInstance().StartAsync<string>(
            _totals.Service,
            static handlers => handlers.Handle(static (_, _, _) => Task.CompletedTask),
            services => services.AddKafkaTable<string, string>(cluster.NewName("missing"), options: new() { DelaysHostStart = false }));

        Assert.Empty(await _totals.AfterAsync(1));
    }

    [Fact]
    [Slow]
    public async Task A_table_of_the_same_name_in_another_cluster_does_not_show_the_writes()
    {
        await using var other = await KafkaCluster.StartAsync();
        await other.CreateTopicAsync(_totals.Topic);
        await _totals.Kafka.FillAsync(_totals.Input, 20);
        await using var service = _totals.NewInstance();
        await service.StartAsync<string>(
            _totals.Service,
            handlers => handlers.Handle((record, _, cancellation) =>
                service.Producer.SendAsync(new(_totals.Topic, record.Key, $"{Totals.ValueOf(Totals.TableOf(service), record.Key) + 1}"), cancellation)),
            services => services.AddKafkaTable<string, string>(_totals.Topic, options => options with { BootstrapServers = other.BootstrapServers }));

        Assert.Equal(["0=1"], await _totals.AfterAsync(20));
    }

    [Fact]
    [Slow]
    public async Task A_service_pauses_while_its_unread_writes_exceed_the_limit_of_the_table()
    {
        await using var service = await _totals.StartAsync(Totals.Count, table: new() { MaxBytes = 3000 });
        await _totals.SendAsync(0, "0");
        await _totals.CommittedIsAsync(0, 1);
        string[] keys = [.. Enumerable.Range(0, 20).Select(static key => $"{key}")];
        await using (await _totals.HoldUpAsync())
        {
            await _totals.SendAsync(0, keys);
            await service.HealthIsAsync(HealthStatus.Degraded, $"waits until the table of {_totals.Topic} is current: an open transaction");
            await _totals.SendAsync(0, keys);
            Assert.InRange((await _totals.Kafka.CommittedAsync(_totals.Group, _totals.Input))!.Value, 15, 21);
        }

        Assert.Equal(keys.Select(static key => $"{key}={(key == "0" ? 3 : 2)}").Order(StringComparer.Ordinal), await _totals.AfterAsync(41));
    }

    private sealed record Sum(int Cents);

    private sealed class WaitingSerializer : IAsyncSerializer<string>
    {
        public async ValueTask SerializeAsync(string value, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Encoding.UTF8.GetBytes(value, target);
        }
    }

    private sealed class Wrapper(ITransactionalProducer inner) : ITransactionalProducer
    {
        public Task InitTransactionsAsync(CancellationToken cancellation) => inner.InitTransactionsAsync(cancellation);

        public ProducerTransaction BeginTransaction()
        {
            inner.BeginTransaction();
            return new ProducerTransaction(this);
        }

        public Task SendOffsetsToTransactionAsync(
            IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata group, CancellationToken cancellation) =>
            inner.SendOffsetsToTransactionAsync(offsets, group, cancellation);

        public Task CommitTransactionAsync(CancellationToken cancellation) => inner.CommitTransactionAsync(cancellation);

        public Task AbortTransactionAsync(CancellationToken cancellation) => inner.AbortTransactionAsync(cancellation);
    }
}
