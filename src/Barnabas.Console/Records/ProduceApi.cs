using System.Net;
using Barnabas.Broker.Requests;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Operations.Records;
using Barnabas.Operations.Surveys;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;

namespace Barnabas.WebConsole.Records;

/// <summary>The calls that write a record, as given bytes or encoded with a registered schema. Stateless.</summary>
internal static class ProduceApi
{
    private const string RawAdvice = "Select \"Send without checking\" to send the record as it is.";

    private static readonly TimeSpan SampleTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Sends once, with acks=all. A key is placed as by <see cref="KeyPlacement"/>.</summary>
    public static async Task<object> ProduceAsync(ApiCall call, TimeProvider time)
    {
        var record = await call.ReadAsync<NewRecord>();
        var all = await call.Session.Brokers.PartitionsAsync(call["topic"]);
        var options = new ImportOptions(call["topic"])
        {
            Partition = record.Partition is { } index ? RecordApi.Pick(all, index).Index : null,
            IsRaw = !record.CheckSchemas,
            Sample = await SampleAsync(call, record, all),
            BeforeParsing = schema => schema.ParseWithin(call.SchemaMemory),
            RawAdvice = RawAdvice,
            BytesAdvice = RawAdvice,
            HashChoice = "the field \"Partition\"",
            TypeChoice = static part => $"the fields for the {part}'s version and message",
        };
        List<string> warnings = [];
        var import = new RecordImport(options, call.Registry is { } registry ? new RegistryClient(registry) : null, call.Aborted)
        {
            PartitionCount = all.Length,

            // A record with the current time is within any retention.
            Settings = null,
            Time = time,
            OnWarning = warnings.Add,
        };
        try
        {
            ExportRecord exact = await ExactAsync(call, record, record.CheckSchemas ? import : null, warnings);
            ProducerOptions producing = ProducerOptionsOf(call.Session);
            await using var sender = record.DeadLetter?.SenderFor(call, record, producing, import)
                ?? new RecordSender(producing, import, call.Aborted);
            call.Action.Commit();
            var place = await sender.SendAsync(exact, partition => RequireLeader(all, partition));
            call.Audit?.Note(Right.WriteTopic, call["topic"], isAllowed: true);
            call.Session.Surveys.Outdate();
            return new Fields { ["partition"] = place.Partition, ["offset"] = place.Offset, ["warnings"] = warnings };
        }
        catch (FormatException e)
        {
            var status = e.InnerException is RegistryException ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.Conflict;
            throw new Refusal($"The record was not sent: {e.Message}", status);
        }
    }

    /// <summary>The version of a subject that a record would be encoded with, by default the latest.</summary>
    public static Task<object> DescribeSchemaAsync(ApiCall call) => AskAsync<object>(call, async registry =>
    {
        var found = await registry.GetVersionAsync(call["subject"], call.Number("version") ?? RegistryClient.Latest, call.Aborted);
        var schema = (await ParseAsync(call, registry, found)).Parsed;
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

    private static async Task<TopicSample> SampleAsync(ApiCall call, NewRecord record, PartitionFacts[] all)
    {
        if (!record.CheckSchemas && (record.Key is null || record.Partition is not null || all.Length == 1))
        {
            return TopicSample.None;
        }

        await call.Memory.GrowAsync(TopicSample.MaxBytes, call.Aborted);
        var leaders = all.Where(static one => one.Leader >= 0).ToDictionary(static one => one.Id, static one => one.Leader);
        var target = new TopicSample.Target(leaders, all.Length, NeedsKeys: record.Key is not null, SampleTimeout) { IsForOneRecord = true };
        return await TopicSample.ReadAsync(call.Admin, target, call.Session.Options.Time, call.Aborted);
    }

    /// <summary>The producer would wait for a leader until its timeout, and would not name the cause.</summary>
    private static void RequireLeader(PartitionFacts[] all, int? index)
    {
        PartitionFacts[] targets = index is { } one ? [all[one]] : all;
        if (targets.All(static target => target.Leader < 0))
        {
            throw new Refusal(
                $"The record was not sent: {targets[0].Id} has no leader. Start a broker that has a replica of this partition.",
                HttpStatusCode.ServiceUnavailable);
        }
    }

    /// <summary>The user waits for the result, so there is one attempt. The topic decides how large a record may be.</summary>
    private static ProducerOptions ProducerOptionsOf(Session session)
    {
        int timeoutMs = (int)BrokerCalls.RequestTimeout.TotalMilliseconds;
        return session.Options.Connect(new ProducerOptions { Retries = 0, LingerMs = 0, MaxRequestSize = int.MaxValue }) with
        {
            RequestTimeoutMs = timeoutMs,
            DeliveryTimeoutMs = timeoutMs,
            MaxBlockMs = timeoutMs,
            EnableMetricsPush = false,
        };
    }

    /// <summary>The user has chosen the format, so the bytes are exact. The import supplies a missing message or key version.</summary>
    private static async Task<ExportRecord> ExactAsync(ApiCall call, NewRecord record, RecordImport? import, List<string> warnings)
    {
        var headers = new Headers((record.Headers ?? []).Select(static header =>
            header is null ? throw new Refusal("A header must not be null.") : new Header(header.Key, header.Value)));
        var key = new ExportPart(null, await EncodeAsync(call, record.Key, record.KeySchema, headers, import, warnings, isKey: true));
        var value = new ExportPart(null, await EncodeAsync(call, record.Value, record.ValueSchema, headers, import, warnings, isKey: false));
        return new ExportRecord(key, value, [.. headers.Select(static header => (header.Key, new ExportPart(header.Value)))]);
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

    private static async Task<byte[]?> EncodeAsync(
        ApiCall call, byte[]? json, SchemaChoice? choice, Headers headers, RecordImport? import, List<string> warnings, bool isKey)
    {
        if (json is null || choice is null)
        {
            return json;
        }

        return await AskAsync(call, async registry =>
        {
            var version = await registry.GetVersionAsync(choice.Subject, choice.Version ?? RegistryClient.Latest, call.Aborted);
            RemoteSchema registered = await ParseAsync(call, registry, version);
            ParsedSchema schema = registered.Parsed;
            string? message = choice.Message;
            if (message is null && import is not null && schema.Type == SchemaType.Protobuf)
            {
                message = await OffloadAsync(call, () => import.MessageFor(schema, isKey));
            }

            var codec = new SchemaCodec(registered, new SchemaId(version.Id), message)
            {
                Name = $"version {version.Version} of {version.Subject}",
            };
            if (isKey && choice.Version is null && import is not null)
            {
                SchemaCodec latest = codec;
                codec = await OffloadAsync(call, () => import.WithIdOfKeys(latest, choice.Subject));
            }

            var rules = new RuleCheck(registry, choice.Subject, call.Aborted);
            await (choice.Version is null ? rules.CheckAsync(version.Source) : rules.CheckLatestAsync());
            warnings.AddRange((await rules.CheckAsync(codec.Registered.Source)).Select(rule => rule.NotExecutedFor(rules.Owner)));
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

    /// <summary>An import blocks while it asks the registry.</summary>
    private static Task<T> OffloadAsync<T>(ApiCall call, Func<T> lookUp) =>
        Task.Factory.StartNew(lookUp, call.Aborted, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static async Task<RemoteSchema> ParseAsync(ApiCall call, RegistryClient registry, RemoteVersion version)
    {
        var schema = await registry.GetAsync(version, call.Aborted);
        schema.ParseWithin(call.SchemaMemory);
        return schema;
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
        catch (EncryptionRuleException e)
        {
            throw new Refusal($"The record was not sent. {e.Message}");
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
        bool CheckSchemas = true,
        ResentLetter? DeadLetter = null);

    internal sealed record SchemaChoice(string Subject, int? Version = null, string? Message = null);
}
