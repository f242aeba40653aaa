using System.Runtime.InteropServices;
using System.Text.Json;
using Confluent.Kafka;

namespace Barnabas.ClientComparison;

internal sealed class ConfluentLibrary(string servers) : IClientLibrary
{
    // The package's first choice needs a library that many systems lack. It would then load the system's older librdkafka.
    static ConfluentLibrary()
    {
        string portable = Path.Combine(AppContext.BaseDirectory, "runtimes/linux-x64/native/centos8-librdkafka.so");
        NativeLibrary.SetDllImportResolver(
            typeof(Library).Assembly, (_, _, _) => NativeLibrary.TryLoad(portable, out nint library) ? library : 0);
    }

    public ISender CreateSender(bool compresses = false) => new Sender(new ProducerConfig
    {
        BootstrapServers = servers,
        Acks = Acks.All,
        EnableIdempotence = true,
        CompressionType = compresses ? CompressionType.Lz4 : CompressionType.None,
    });

    public Task ReadAsync<T>(string topic, Func<T, bool> handle) =>
        Task.Factory.StartNew(() => Read(topic, handle), TaskCreationOptions.LongRunning);

    private void Read<T>(string topic, Func<T, bool> handle)
    {
        var builder = new ConsumerBuilder<string, T>(
            new ConsumerConfig { BootstrapServers = servers, GroupId = $"{Guid.NewGuid()}", AutoOffsetReset = AutoOffsetReset.Earliest });
        if (typeof(T) != typeof(string))
        {
            builder.SetValueDeserializer(new JsonValues<T>());
        }

        using IConsumer<string, T> consumer = builder.Build();
        consumer.Subscribe(topic);
        bool goesOn = true;
        while (goesOn)
        {
            goesOn = handle(consumer.Consume().Message.Value);
        }

        consumer.Close();
    }

    private sealed class JsonValues<T> : IDeserializer<T>
    {
        public T Deserialize(ReadOnlySpan<byte> data, bool isNull, SerializationContext context) => JsonSerializer.Deserialize<T>(data)!;
    }

    private sealed class Sender : ISender
    {
        private readonly IProducer<string, string> _producer;
        private readonly Action<DeliveryReport<string, string>> _callback;
        private Error? _failure;

        public Sender(ProducerConfig config)
        {
            _producer = new ProducerBuilder<string, string>(config).Build();
            _callback = report => _failure ??= report.Error.IsError ? report.Error : null;
        }

        public Task SendAsync(string topic, string key, string value) => _producer.ProduceAsync(topic, MessageOf(key, value));

        public void Send(string topic, string key, string value)
        {
            while (true)
            {
                try
                {
                    _producer.Produce(topic, MessageOf(key, value), _callback);
                    return;
                }
                catch (ProduceException<string, string> e) when (e.Error.Code == ErrorCode.Local_QueueFull)
                {
                    // Long enough that exceptions stay rare, and far too short for the queue to run empty.
                    Thread.Sleep(10);
                }
            }
        }

        public Task FlushAsync()
        {
            _producer.Flush(TimeSpan.FromMinutes(5));
            return _failure is null ? Task.CompletedTask : Task.FromException(new KafkaException(_failure));
        }

        public void Dispose() => _producer.Dispose();

        private static Message<string, string> MessageOf(string key, string value) => new() { Key = key, Value = value };
    }
}
