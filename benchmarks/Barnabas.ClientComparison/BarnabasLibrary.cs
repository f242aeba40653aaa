using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;

namespace Barnabas.ClientComparison;

internal sealed class BarnabasLibrary(string servers) : IClientLibrary
{
    public ISender CreateSender(bool compresses = false) => new Sender(new ProducerOptions
    {
        BootstrapServers = servers,
        CompressionType = compresses ? CompressionCodec.Lz4 : CompressionCodec.None,
    });

    public async Task ReadAsync<T>(string topic, Func<T, bool> handle)
    {
        await using var consumer = new KafkaConsumer<string, T>(new ConsumerOptions
        {
            BootstrapServers = servers,
            GroupId = $"{Guid.NewGuid()}",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            ValueDeserializer = typeof(T) == typeof(string) ? null : Deserializers.Json<T>(),
        });
        consumer.Subscribe([topic]);
        await foreach (var record in consumer.ReadAllAsync())
        {
            if (!handle(record.Value))
            {
                return;
            }
        }
    }

    private sealed class Sender : ISender
    {
        private readonly KafkaProducer<string, string> _producer;
        private readonly DeliveryCallback _callback;
        private KafkaException? _failure;

        public Sender(ProducerOptions options)
        {
            _producer = new(options);
            _callback = (_, error) => _failure ??= error;
        }

        public Task SendAsync(string topic, string key, string value) => _producer.SendAsync(new(topic, key, value));

        public void Send(string topic, string key, string value) => _producer.Send(new(topic, key, value), _callback);

        public async Task FlushAsync()
        {
            await _producer.FlushAsync();
            if (_failure is not null)
            {
                throw _failure;
            }
        }

        public void Dispose() => _producer.Dispose();
    }
}
