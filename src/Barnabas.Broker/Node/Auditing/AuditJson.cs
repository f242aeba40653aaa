using System.Buffers;
using System.Text;
using System.Text.Json;

namespace Barnabas.Broker.Auditing;

/// <summary>The audit's lines, with the names and numbers of OCSF. A line is printable ASCII, whatever clients send. Stateless.</summary>
internal static class AuditJson
{
    private const int BaseEvent = 0, Authentication = 3002, ApiActivity = 6003;
    private const int Logon = 1, Read = 2, Update = 3, Other = 99;

    public static string Of(AuditLine line, int nodeId) => Write(json =>
    {
        AuditKey key = line.Key;
        json.WriteNumber("time", line.Latest.TimeMs);
        json.WriteNumber("start_time", line.FirstMs);
        json.WriteNumber("count", line.Count);
        json.WriteString("status", key.IsAllowed ? "Success" : "Failure");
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

        json.WriteEndObject();
    });

    public static string OfDropped(long timeMs, long count, string? owner, int nodeId) => Write(json =>
    {
        json.WriteNumber("time", timeMs);
        json.WriteNumber("count", count);
        json.WriteString("message", "The audit has dropped accesses, because their clients have used up their share of its memory");
        WriteClass(json, BaseEvent, Other);
        json.WriteStartObject("unmapped");
        json.WriteNumber("node_id", nodeId);
        json.WriteString("latest_client", owner);
        json.WriteEndObject();
    });

    private static void WriteLogin(Utf8JsonWriter json, AuditLine line)
    {
        WriteNested(json, "user", "name", line.Key.Principal);
        WriteNested(json, "service", "name", line.Key.Service);
        json.WriteString("auth_protocol", line.Latest.Request);
        WriteClass(json, Authentication, Logon);
    }

    private static void WriteAccess(Utf8JsonWriter json, AuditLine line)
    {
        AuditKey key = line.Key;
        if (key.Principal is not null)
        {
            json.WriteStartObject("actor");
            WriteNested(json, "user", "name", key.Principal);
            json.WriteEndObject();
        }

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

        WriteClass(json, ApiActivity, key.Operation switch { "Read" => Read, "Write" => Update, _ => Other });
    }

    private static void WriteClass(Utf8JsonWriter json, int eventClass, int activity)
    {
        json.WriteNumber("class_uid", eventClass);
        json.WriteNumber("activity_id", activity);
    }

    private static void WriteNested(Utf8JsonWriter json, string parent, string name, string? value)
    {
        if (value is not null)
        {
            json.WriteStartObject(parent);
            json.WriteString(name, value);
            json.WriteEndObject();
        }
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
