using System.Net;
using System.Security.Cryptography;
using Barnabas.Client.Administration.Calls;
using Barnabas.Client.Records;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Records;

/// <summary>The calls that write a record, as given bytes or encoded with a registered schema. Stateless.</summary>
internal static class ProduceApi
{
    /// <summary>Sends once, with acks=all. A key chooses the same partition as in Kafka's Java client.</summary>
    public static async Task<object> ProduceAsync(ApiCall call, TimeProvider time)
    {
        var record = await call.ReadAsync<NewRecord>();
        var all = await call.Session.Brokers.PartitionsAsync(call["topic"]);
        List<string> warnings = [];
        var prepared = await PrepareAsync(call, record, all.Length, time, warnings.Add);
        int index = prepared.Partition
            ?? (prepared.Key is { } key ? Murmur2.Partition(key, all.Length) : RandomNumberGenerator.GetInt32(all.Length));
        var partition = RecordApi.Pick(all, index);
        RecordHeader[] headers = [.. prepared.Headers!.Select(static header => new RecordHeader(header.Key, header.Value))];
        using var batch = new RecordBatchBuilder();
        batch.Append(time.GetUtcNow().ToUnixTimeMilliseconds(), prepared.Key, prepared.Value, headers);
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)BrokerCalls.RequestTimeout.TotalMilliseconds,
            TopicData = [new() { Name = partition.Topic, PartitionData = [new() { Index = partition.Index, Records = new(batch.ToArray()) }] }],
        };
        var result = (await call.Session.Brokers.SendAsync(partition.Leader, request, PartitionReader.VersionWithNames)).Responses[0].PartitionResponses[0];
        Failure.ThrowIf(result.ErrorCode, result.RecordErrors.FirstOrDefault()?.BatchIndexErrorMessage ?? result.ErrorMessage);
        call.Session.Surveys.Outdate();
        return new Fields { ["partition"] = partition.Index, ["offset"] = result.BaseOffset, ["warnings"] = warnings };
    }

    /// <summary>The version of a subject that a record would be encoded with, by default the latest.</summary>
    public static Task<object> DescribeSchemaAsync(ApiCall call) => AskAsync<object>(call, async registry =>
    {
        var found = await registry.GetVersionAsync(call["subject"], call.Number("version") ?? RegistryClient.Latest, call.Aborted);
        var schema = await ParseAsync(call, registry, found);
        return new Fields
        {
            ["subject"] = found.Subject,
            ["version"] = found.Version,
            ["id"] = found.Id,
            ["type"] = schema.Type,
            ["schema"] = schema.Text,
            ["example"] = ExampleOf(schema, call.Text("message")),
        };
    });

    /// <summary>Applies the checks of <c>barnabas produce</c>. The user has chosen the format, so the bytes are exact.</summary>
    private static async Task<ProducerRecord<byte[]?, byte[]?>> PrepareAsync(
        ApiCall call, NewRecord record, int partitionCount, TimeProvider time, Action<string> warn)
    {
        var headers = new Headers((record.Headers ?? []).Select(static header =>
            header is null ? throw new Refusal("A header must not be null.") : new Header(header.Key, header.Value)));
        var key = new ExportPart(null, await EncodeAsync(call, record.Key, record.KeySchema, headers, isKey: true));
        var value = new ExportPart(null, await EncodeAsync(call, record.Value, record.ValueSchema, headers, isKey: false));
        var exact = new ExportRecord(key, value, [.. headers.Select(static header => (header.Key, new ExportPart(header.Value)))]);
        var options = new ImportOptions(call["topic"])
        {
            Partition = record.Partition,
            IsRaw = !record.CheckSchemas,
            ConversionAdvice = "To encode a record, choose the format \"By schema\" with that subject.",
        };
        var import = new RecordImport(options, call.Registry is { } registry ? new RegistryClient(registry) : null, call.Aborted)
        {
            PartitionCount = partitionCount,

            // A record with the current time is within any retention.
            Settings = null,
            Time = time,
            OnWarning = warn,
        };
        try
        {
            // A check blocks while it asks the registry, so it gets its own thread.
            return options.IsRaw
                ? import.Prepare(exact)
                : await Task.Factory.StartNew(() => import.Prepare(exact), call.Aborted, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        catch (FormatException e)
        {
            throw new Refusal($"The record was not sent. {(e.InnerException ?? e).Message}", HttpStatusCode.ServiceUnavailable);
        }
    }

    private static string? ExampleOf(ParsedSchema schema, string? message)
    {
        try
        {
            return schema.Example(message)?.ToJsonString();
        }
        catch (InvalidPayloadException)
        {
            // The user is still typing the message's name. Producing says so if it stays wrong.
            return null;
        }
    }

    private static async Task<byte[]?> EncodeAsync(ApiCall call, byte[]? json, SchemaChoice? choice, Headers headers, bool isKey)
    {
        if (json is null || choice is null)
        {
            return json;
        }

        return await AskAsync(call, async registry =>
        {
            var version = await registry.GetVersionAsync(choice.Subject, choice.Version ?? RegistryClient.Latest, call.Aborted);
            var codec = new SchemaCodec(await ParseAsync(call, registry, version), new SchemaId(version.Id), choice.Message)
            {
                Name = $"version {version.Version} of {version.Subject}",
            };
            try
            {
                return codec.Encode(json, headers, isKey);
            }
            catch (FormatException e)
            {
                throw new Refusal($"The {(isKey ? "key" : "value")} {e.Message}");
            }
        });
    }

    private static async Task<ParsedSchema> ParseAsync(ApiCall call, RegistryClient registry, RemoteVersion version)
    {
        var schema = await registry.GetAsync(version, call.Aborted);
        schema.ParseWithin(call.SchemaMemory);
        return schema.Parsed;
    }

    private static async Task<T> AskAsync<T>(ApiCall call, Func<RegistryClient, Task<T>> ask)
    {
        try
        {
            return await ask(new(call.Registry ?? throw new Refusal("This console has no schema registry.", HttpStatusCode.NotFound)));
        }
        catch (RegistryException e)
        {
            // A 401 would end the user's session in the browser, although only the registry has refused.
            throw new Refusal(e.Message, e.IsRetriable ? HttpStatusCode.ServiceUnavailable : e.Status switch
            {
                401 or 403 => HttpStatusCode.Forbidden,
                404 => HttpStatusCode.NotFound,
                _ => HttpStatusCode.BadRequest,
            });
        }
        catch (InvalidSchemaException e)
        {
            throw new Refusal($"The registered schema cannot be parsed. {e.Message}");
        }
    }

    /// <summary>With a schema, the key or the value is JSON in UTF-8.</summary>
    internal sealed record NewRecord(
        byte[]? Value,
        byte[]? Key = null,
        int? Partition = null,
        FoundRecord.Header[]? Headers = null,
        SchemaChoice? KeySchema = null,
        SchemaChoice? ValueSchema = null,
        bool CheckSchemas = false);

    internal sealed record SchemaChoice(string Subject, int? Version = null, string? Message = null);
}
