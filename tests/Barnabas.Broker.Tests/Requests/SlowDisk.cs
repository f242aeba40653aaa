using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>Partitions on a disk that a test stalls, and requests to them from a thread that must not wait for it.</summary>
internal sealed class SlowDisk : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1_750_000_000));
    private readonly StorageContext _storage;

    public SlowDisk()
    {
        var memory = new MemoryDisk(_time);
        memory.CreateDirectory("/data");
        Disk = new(memory);
        _storage = new(_time, new Random(1)) { Disk = Disk, Background = static work => work() };
    }

    public TestDisk Disk { get; }

    public FakeTimeProvider Time => _time;

    public PartitionTable Partitions { get; } = new();

    public void Dispose() => Disk.Resume();

    public Partition Add(string topic, Func<LogConfig, LogConfig>? change = null)
    {
        var id = new TopicPartition(topic, 0);
        var log = PartitionLog.Open(new()
        {
            TopicPartition = id,
            Directory = $"/data/{id}",
            Context = _storage,
            Config = change is null ? LogConfig.Default : change(LogConfig.Default),
            HadCleanShutdown = true,
        });
        var partition = SoleReplica.Of(log, Guid.CreateVersion7(_time.GetUtcNow()));
        partition.LeadAlone(0);
        Partitions.Put(topic, partition.TopicId, [partition], []);
        return partition;
    }

    public static byte[] Batch(int valueBytes = 10)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(1_750_000_000_000, "key"u8.ToArray(), new byte[valueBytes]);
        return builder.ToArray();
    }

    public static ProduceRequest Produce(string topic, byte[] batch) => new()
    {
        Acks = -1,
        TimeoutMs = 1000,
        TopicData = [new() { Name = topic, PartitionData = [new() { Index = 0, Records = new(batch) }] }],
    };

    /// <summary>Asks as a connection's thread does, and fails the test if that thread is held up. The answer may come later.</summary>
    public async Task<Task<IResponse?>> AskAsync(IApiHandler handler, short version, IRequest request)
    {
        byte[] body;
        using (var writer = new MessageWriter())
        {
            request.Encode(writer, version);
            body = writer.WrittenMemory.ToArray();
        }

        var context = new RequestContext(handler.Key, version, 1, "test", new ClientConnection("PLAINTEXT", null), origin: null, _storage.Threads);
        var asking = Task.Factory.StartNew(() => handler.HandleAsync(context, body).AsTask(), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return await asking.WaitAsync(Patience);
    }

    public static async Task<T> AnswerAsync<T>(Task<IResponse?> asked) => Assert.IsType<T>(await asked.WaitAsync(Patience));
}
