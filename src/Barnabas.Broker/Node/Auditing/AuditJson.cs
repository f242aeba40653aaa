using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Barnabas.Broker.Auditing;

/// <summary>The audit's lines, with the names and numbers of OCSF. A line is printable ASCII, whatever clients send. Stateless.</summary>
internal static class AuditJson
{
    private const int BaseEvent = 0, Authentication = 3002, ApiActivity = 6003;
    private const int Logon = 1, Create = 1, Read = 2, Update = 3, Delete = 4, Other = 99;
    private const int Success = 1, Failure = 2;
    private const int Informational = 1, Low = 2, Medium = 3;
    private const int OpenId = 4;
    private const string SchemaVersion = "1.3.0";

    public static string Of(AuditLine line, int nodeId) => Write(json =>
    {
        AuditKey key = line.Key;
        json.WriteNumber("time", line.Latest.TimeMs);
        json.WriteNumber("start_time", line.FirstMs);
        json.WriteNumber("count", line.Count);
        json.WriteString("status", key.IsAllowed ? "Success" : "Failure");
        json.WriteNumber("status_id", key.IsAllowed ? Success : Failure);
        json.WriteNumber("severity_id", key.IsAllowed ? Informational : Low);
        if (key.Change is { } change)
        {
            json.WriteString("message", change.Text);
        }

        WriteNested(json, "src_endpoint", "ip", key.Host);
        if (key.Operation == AuditKey.Login)
        {
            WriteLogin(json, line);
        }
        else
        {
            WriteAccess(json, line);
        }

        json.WriteStartObject("unmapped");
        json.WriteNumber("node_id", nodeId);
        if (key.Operation != AuditKey.Login && line.Latest.Request is { } request)
        {
            json.WriteString("request", request);
            json.WriteString("client_id", line.Latest.ClientId);
        }

        if (key.Change is { IsForwarded: true })
        {
            json.WriteBoolean("forwarded", true);
        }

        json.WriteEndObject();
    });

    public static string OfDropped(long timeMs, long count, string? owner, int nodeId) => Write(json =>
    {
        json.WriteNumber("time", timeMs);
        json.WriteNumber("count", count);
        json.WriteString("message", "The audit has dropped accesses, because their clients have used up their share of its memory");
        json.WriteNumber("severity_id", Medium);
        WriteClass(json, BaseEvent, Other, "Drop");
        json.WriteStartObject("unmapped");
        json.WriteNumber("node_id", nodeId);
        json.WriteString("latest_client", owner);
        json.WriteEndObject();
    });

    private static void WriteLogin(Utf8JsonWriter json, AuditLine line)
    {
        WriteUser(json, line.Key.Principal);
        WriteNested(json, "service", "name", line.Key.Service);
        json.WriteString("auth_protocol", line.Latest.Request);
        json.WriteNumber("auth_protocol_id", line.Latest.Request == "OpenID" ? OpenId : Other);
        WriteClass(json, Authentication, Logon, AuditKey.Login);
    }

    private static void WriteAccess(Utf8JsonWriter json, AuditLine line)
    {
        AuditKey key = line.Key;
        json.WriteStartObject("actor");
        WriteUser(json, key.Principal);
        json.WriteEndObject();
        json.WriteStartObject("api");
        json.WriteString("operation", key.Operation);
        WriteNested(json, "service", "name", key.Service);
        json.WriteEndObject();
        if (key.Resource is not null)
        {
            json.WriteStartArray("resources");
            json.WriteStartObject();
            json.WriteString("type", key.ResourceType);
            json.WriteString("name", key.Resource);
            json.WriteEndObject();
            json.WriteEndArray();
        }

        var (activity, name) = key.Operation switch
        {
            "Create" => (Create, nameof(Create)),
            "Read" => (Read, nameof(Read)),
            "Write" or "Alter" or "AlterConfigs" => (Update, nameof(Update)),
            "Delete" => (Delete, nameof(Delete)),
            var other => (Other, other.Split(' ')[0]),
        };
        WriteClass(json, ApiActivity, activity, name);
    }

    /// <summary>OCSF requires a user with a name or an id, even if the client is unknown.</summary>
    private static void WriteUser(Utf8JsonWriter json, string? principal) =>
        WriteNested(json, "user", principal is null ? "uid" : "name", principal ?? "unknown");

    private static void WriteClass(Utf8JsonWriter json, int eventClass, int activity, string activityName)
    {
        json.WriteNumber("category_uid", eventClass / 1000);
        json.WriteNumber("class_uid", eventClass);
        json.WriteNumber("activity_id", activity);
        json.WriteString("activity_name", activityName);
        json.WriteNumber("type_uid", (eventClass * 100) + activity);
        json.WriteStartObject("metadata");
        json.WriteString("version", SchemaVersion);
        json.WriteStartObject("product");
        json.WriteString("name", "Barnabas");
        json.WriteString("vendor_name", "Barnabas");
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void WriteNested(Utf8JsonWriter json, string parent, string name, string value)
    {
        json.WriteStartObject(parent);
        json.WriteString(name, value);
        json.WriteEndObject();
    }

    private static string Write(Action<Utf8JsonWriter> writeFields)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            writeFields(json);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }
}
