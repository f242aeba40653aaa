using System.Text.Json;
using Barnabas.Memory;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Registry.Records;

namespace Barnabas.Schemas.Rest;

/// <summary>
/// The REST API as a function from a state and a request to a response and records. It changes nothing but its cache of parsed schemas,
/// so a node has one and calls it from any thread.
/// </summary>
/// <param name="clusterId">The Kafka cluster's id.</param>
/// <param name="memory">Null for a registry without a budget.</param>
internal sealed class RegistryApi(string clusterId, RegistryMemory? memory = null)
{
    public const int MaxBodyBytes = 4 << 20;

    /// <summary>A response is built in memory, and a list of schemas could otherwise take gigabytes.</summary>
    public const int MaxListBytes = 64 << 20;

    /// <summary>The keys and values of one decision are never larger than this.</summary>
    public const int MaxBatchBytes = 8 << 20;

    /// <summary>The release of Confluent's registry whose API this is. Tools choose their requests by it.</summary>
    private const string ApiVersion = "8.0.0";

    private readonly SchemaCache _cache = memory?.Cache ?? new SchemaCache();
    private readonly PageMarks _marks = new();

    private delegate RegistryDecision Handler(Exchange call);

    /// <summary>Whether the request may append records, so that only the writer can decide on it.</summary>
    public static bool IsWrite(RegistryRequest request) =>
        request.Method is "PUT" or "DELETE" || (request.Method == "POST" && new RequestTarget(request.Target).Path is ["subjects", _, "versions"]);

    /// <summary>Responds with a timeout if <paramref name="cancellation"/> is signalled while it works through many schemas.</summary>
    public RegistryDecision Decide(RegistryState state, RegistryRequest request, IRegistryAccess access, CancellationToken cancellation = default) =>
        Respond(state, request, access, null, cancellation);

    /// <summary>The same for a call that reserves its memory. <paramref name="held"/> keeps that of the result.</summary>
    public RegistryDecision Decide(
        RegistryState state, RegistryRequest request, IRegistryAccess access, CallMemory held, CancellationToken cancellation)
    {
        // Deleting is the way to make room, so it needs none.
        var decision = Respond(state, request, access, request.Method == "DELETE" ? null : held, cancellation);
        held.Settle(decision.Response.Body.Length + SizeOf(decision.Records));
        return decision;
    }

    private static long SizeOf(IEnumerable<RegistryRecord> records) =>
        records.Sum(record => (long)record.Key.Length + (record.Value?.Length ?? 0));

    private RegistryDecision Respond(
        RegistryState state, RegistryRequest request, IRegistryAccess access, CallMemory? held, CancellationToken cancellation)
    {
        var target = new RequestTarget(request.Target);
        var route = RouteOf(target.Path);
        var handler = request.Method switch
        {
            "GET" or "HEAD" => route?.Get,
            "POST" => route?.Post,
            "PUT" => route?.Put,
            "DELETE" => route?.Delete,
            _ => null,
        };
        if (handler is null)
        {
            var refusal = route is null
                ? Refuse(RegistryErrorCode.NoSuchRoute, "HTTP 404 Not Found")
                : Refuse(RegistryErrorCode.MethodNotAllowed, "HTTP 405 Method Not Allowed");
            return refusal with { SafeWhenBehind = true };
        }

        if (request.Body.Length > MaxBodyBytes)
        {
            return Refuse(RegistryErrorCode.TooLarge, $"The request is larger than {MaxBodyBytes} bytes.") with { SafeWhenBehind = true };
        }

        try
        {
            var parser = new SchemaParser(_cache, held);
            var decision = handler(new Exchange(state, parser, access, target, request.Body, cancellation) { Memory = held, Marks = _marks });
            if (decision.Records.Count == 0)
            {
                return decision;
            }

            var after = decision.Records.Aggregate(state, (before, record) => before.Apply(record.Key, record.Value, out _));
            if (request.Method != "DELETE")
            {
                memory?.DemandRoom(state, after, RecordKey.Parse(decision.Records[0].Key).Subject);
            }

            return WithRepairs(after, decision);
        }
        catch (MemoryLimitException refusal)
        {
            return Refuse(RegistryErrorCode.Unavailable, refusal.Message) with { SafeWhenBehind = true };
        }
        catch (RegistryException refusal)
        {
            return Refuse(refusal.Code, refusal.Message);
        }
        catch (InvalidSchemaException failure)
        {
            return Refuse(RegistryErrorCode.InvalidSchema, $"Invalid schema: {failure.Message}");
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return Refuse(RegistryErrorCode.TimedOut, "The request timed out, and changed nothing.");
        }
        catch (JsonException failure)
        {
            return Refuse(RegistryErrorCode.BadRequest, $"The body of the request is not valid: {failure.Message}");
        }
    }

    /// <summary>Adds what must be in the same batch so that compaction loses nothing, such as the marker of a highest id that is being deleted.</summary>
    private static RegistryDecision WithRepairs(RegistryState after, RegistryDecision decision)
    {
        RegistryRecord[] records = [.. decision.Records, .. after.Repairs()];
        return SizeOf(records) <= MaxBatchBytes
            ? decision with { Records = records, After = after }
            : Refuse(RegistryErrorCode.TooLarge, $"The change needs more than {MaxBatchBytes} bytes in the topic. Split it into smaller ones.");
    }

    private static RegistryDecision Refuse(RegistryErrorCode code, string message) => new(RegistryErrors.Of(code, message), [], SafeWhenBehind: false);

    private static Route Constant(Handler respond) => new(Get: call => respond(call) with { SafeWhenBehind = true });

    private Route? RouteOf(string[] path) => path switch
    {
        ["schemas", "ids", var id] => new(Get: call => SchemaRoutes.ById(call, id)),
        ["schemas", "ids", var id, "schema"] => new(Get: call => SchemaRoutes.TextById(call, id)),
        ["schemas", "ids", var id, "subjects"] => new(Get: call => SchemaRoutes.SubjectsById(call, id)),
        ["schemas", "ids", var id, "versions"] => new(Get: call => SchemaRoutes.VersionsById(call, id)),
        ["schemas", "guids", var guid] => new(Get: call => SchemaRoutes.ByGuid(call, guid)),
        ["schemas", "types"] => Constant(call => call.List([SchemaContent.Json, SchemaContent.Protobuf, SchemaContent.Avro])),
        ["schemas"] => new(Get: SchemaRoutes.List),
        ["subjects"] => new(Get: SubjectRoutes.List),
        ["subjects", var subject] => new(Post: call => SubjectRoutes.LookUp(call, subject), Delete: call => SubjectRoutes.Delete(call, subject)),
        ["subjects", var subject, "metadata"] => new(Get: call => SubjectRoutes.WithMetadata(call, subject)),
        ["subjects", var subject, "versions"] => new(Get: call => SubjectRoutes.Versions(call, subject), Post: call => SubjectRoutes.Register(call, subject)),
        ["subjects", var subject, "versions", var version] =>
            new(Get: call => SubjectRoutes.Version(call, subject, version), Delete: call => SubjectRoutes.DeleteVersion(call, subject, version)),
        ["subjects", var subject, "versions", var version, "schema"] => new(Get: call => SubjectRoutes.Text(call, subject, version)),
        ["subjects", var subject, "versions", var version, "referencedby"] => new(Get: call => SubjectRoutes.ReferencedBy(call, subject, version)),
        ["compatibility", "subjects", var subject, "versions"] => new(Post: call => SubjectRoutes.CheckCompatibility(call, subject, null)),
        ["compatibility", "subjects", var subject, "versions", var version] => new(Post: call => SubjectRoutes.CheckCompatibility(call, subject, version)),
        ["config"] => ConfigRoute(""),
        ["config", var subject] => ConfigRoute(subject),
        ["mode"] => ModeRoute(""),
        ["mode", var subject] => ModeRoute(subject),
        ["contexts"] => new(Get: SubjectRoutes.Contexts),

        // Current serializers ask this first, and fall back to the topic's name if there are none.
        ["associations", "resources", _, ..] => Constant(call => call.List(Array.Empty<string>())),
        ["v1", "metadata", "id"] => Constant(call => call.Object(WriteClusterId)),
        ["v1", "metadata", "version"] => Constant(call => call.Object(json =>
        {
            json.WriteString("version", ApiVersion);
            json.WriteString("commitId", "barnabas");
        })),
        _ => null,
    };

    private static Route ConfigRoute(string subject) => new(
        Get: call => SettingRoutes.GetConfig(call, subject),
        Put: call => SettingRoutes.PutConfig(call, subject),
        Delete: call => SettingRoutes.DeleteConfig(call, subject));

    private static Route ModeRoute(string subject) => new(
        Get: call => SettingRoutes.GetMode(call, subject),
        Put: call => SettingRoutes.PutMode(call, subject),
        Delete: call => SettingRoutes.DeleteMode(call, subject));

    private void WriteClusterId(Utf8JsonWriter json)
    {
        json.WriteStartObject("scope");
        json.WriteStartArray("path");
        json.WriteEndArray();
        json.WriteStartObject("clusters");
        json.WriteString("kafka-cluster", clusterId);
        json.WriteString("schema-registry-cluster", "schema-registry");
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private sealed record Route(Handler? Get = null, Handler? Post = null, Handler? Put = null, Handler? Delete = null);
}
