using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Broker;
using Barnabas.Network.Connecting;
using Barnabas.Network.Security;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Rest;
using Barnabas.Testing;

namespace Barnabas.Benchmarks;

/// <summary>
/// Measures a look-up and a registration in the schema registry, and produce requests with and without validation, on a broker in this process.
/// The cases take turns, so that the
/// load of the machine affects all alike. Requests go over loopback one at a time, and their figures include the sender.
/// </summary>
internal static class SchemaCosts
{
    private const int Schemas = 1000;
    private const int RecordsPerBatch = 100;
    private const int WarmUpRounds = 4;
    private const int Rounds = 9;
    private const short Version = 9;

    public static async Task RunAsync()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync("plain");
        await cluster.CreateTopicAsync("validated", 1, ("confluent.value.schema.validation", "true"));
        for (int i = 1; i <= Schemas; i++)
        {
            string schema = $$"""{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"f{{i}}","type":"string"}]}""";
            byte[] body = Encoding.UTF8.GetBytes(new JsonObject { ["schema"] = schema }.ToJsonString());
            await CallAsync(cluster.Broker, new("POST", $"/subjects/{(i == 1 ? "validated" : $"topic-{i}")}-value/versions", body));
        }

        await using var connection = await KafkaConnection.ConnectAsync("127.0.0.1", cluster.Broker.Listeners[0].Port, new(), TimeProvider.System);
        RegistryRequest[] lookUps = [.. Enumerable.Range(1, Schemas).Select(static id => new RegistryRequest("GET", $"/schemas/ids/{id}"))];
        List<Case> cases = [new($"look-up by id among {Schemas} schemas, without HTTP", 100_000, i => CallAsync(cluster.Broker, lookUps[i % Schemas]))];
        cases.AddRange(Registering(1000), Registering(10_000));
        foreach (var codec in (CompressionCodec[])[CompressionCodec.None, CompressionCodec.Lz4])
        {
            foreach (string topic in (string[])["plain", "validated"])
            {
                var request = RequestOf(topic, codec);
                cases.Add(new($"produce {RecordsPerBatch} records of 100 bytes, compression {codec}, {topic}", 2000, _ => ProduceAsync(connection, request)));
            }
        }

        for (int round = 0; round < WarmUpRounds + Rounds; round++)
        {
            foreach (var measured in cases)
            {
                await measured.RunAsync();
            }
        }

        Console.WriteLine("| operation | time, µs | CPU, µs | allocated, bytes |");
        Console.WriteLine("|---|---|---|---|");
        cases.ForEach(static measured => Console.WriteLine(measured.Row()));
    }

    /// <summary>Decides on new schemas without appending them, so the registry keeps its size and the disk does not count.</summary>
    private static Case Registering(int stored)
    {
        var api = new RegistryApi("benchmark");
        var state = RegistryState.Empty;
        int next = 0;
        while (next < stored)
        {
            var record = Register();
            state = state.Apply(record.Key, record.Value, out _);
        }

        return new Case($"decide on a new Avro schema of 10 fields among {stored}", 300, _ => Task.FromResult(Register()));

        RegistryRecord Register()
        {
            next++;
            string fields = string.Join(',', Enumerable.Range(0, 10).Select(static n => $$"""{"name":"f{{n}}","type":"string"}"""));
            string schema = $$"""{"type":"record","name":"Value","namespace":"db.table{{next}}","fields":[{{fields}}]}""";
            byte[] body = Encoding.UTF8.GetBytes(new JsonObject { ["schema"] = schema }.ToJsonString());
            return api.Decide(state, new RegistryRequest("POST", $"/subjects/table-{next}-value/versions", body), FullAccess.Instance).Records[0];
        }
    }

    private static async Task CallAsync(KafkaBroker broker, RegistryRequest request)
    {
        var response = await broker.Schemas.ServeAsync(request, KafkaPrincipal.Anonymous, IPAddress.Loopback, CancellationToken.None);
        if (response.Status != 200)
        {
            throw new InvalidOperationException($"{request.Target}: {Encoding.UTF8.GetString(response.Body.Span)}");
        }
    }

    private static ProduceRequest RequestOf(string topic, CompressionCodec codec)
    {
        var random = new Random(1);
        using var batch = new RecordBatchBuilder(new() { Codec = codec });
        for (int i = 0; i < RecordsPerBatch; i++)
        {
            // Schema 1, and a payload that compresses to about half.
            byte[] value = [0, 0, 0, 0, 1, .. new byte[95]];
            random.NextBytes(value.AsSpan(5, 40));
            batch.Append(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), null, value);
        }

        return new() { Acks = 1, TimeoutMs = 30_000, TopicData = [new() { Name = topic, PartitionData = [new() { Records = new(batch.ToArray()) }] }] };
    }

    private static async Task ProduceAsync(KafkaConnection connection, ProduceRequest request)
    {
        var frame = new MessageWriter(16 * 1024);
        frame.WriteInt32(0);
        new RequestHeader { RequestApiKey = (short)ApiKey.Produce, RequestApiVersion = Version, ClientId = "benchmark" }.Encode(frame, 2);
        request.Encode(frame, Version);
        using var response = await connection.SendAsync(frame);
        if (ProduceResponse.Decode(response.Bytes[5..], Version).Responses[0].PartitionResponses[0] is { ErrorCode: not ErrorCode.None } refused)
        {
            throw new InvalidOperationException($"{refused.ErrorCode}: {refused.ErrorMessage}");
        }
    }

    private sealed class Case(string name, int count, Func<int, Task> operation)
    {
        private readonly List<(double Time, double Cpu, double Bytes)> _rounds = [];

        public async Task RunAsync()
        {
            var (began, cpu, bytes) = (TimeProvider.System.GetTimestamp(), Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes(precise: true));
            for (int i = 0; i < count; i++)
            {
                await operation(i);
            }

            _rounds.Add((
                TimeProvider.System.GetElapsedTime(began).TotalMicroseconds / count,
                (Environment.CpuUsage.TotalTime - cpu).TotalMicroseconds / count,
                (double)(GC.GetTotalAllocatedBytes(precise: true) - bytes) / count));
        }

        public string Row() => string.Create(
            CultureInfo.InvariantCulture, $"| {name} | {Median(static round => round.Time):0.0} | {Median(static round => round.Cpu):0.0} | {Median(static round => round.Bytes):0} |");

        private double Median(Func<(double Time, double Cpu, double Bytes), double> figure) => _rounds.Skip(WarmUpRounds).Select(figure).Order().ElementAt(Rounds / 2);
    }
}
