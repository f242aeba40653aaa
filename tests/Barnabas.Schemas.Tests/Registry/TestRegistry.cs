using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Rest;

namespace Barnabas.Schemas.Tests.Registry;

/// <summary>A registry over a list that stands for <c>_schemas</c>.</summary>
internal sealed class TestRegistry(RegistryMemory? memory = null)
{
    private readonly RegistryApi _api = new("cluster-1", memory);

    public List<RegistryRecord> Log { get; } = [];

    public List<string> Problems { get; } = [];

    public RegistryState State { get; private set; } = RegistryState.Empty;

    public IRegistryAccess Access { get; set; } = FullAccess.Instance;

    public CallMemory? CallMemory { get; set; }

    /// <summary>An Avro record. A field is <c>name:type</c>, or <c>name:type=default</c>.</summary>
    public static string Record(string name, params string[] fields) =>
        $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', fields.Select(Field))}}]}""";

    /// <summary>The body of a request.</summary>
    /// <param name="schema">The text.</param>
    /// <param name="more">Further members as JSON.</param>
    public static string Body(string schema, string more = "") =>
        $$"""{"schema":{{JsonSerializer.Serialize(schema)}}{{(more.Length > 0 ? "," : "")}}{{more}}}""";

    public static string Reference(string name, string subject, int version = 1) =>
        $$"""
        "references":[{"name":"{{name}}","subject":"{{subject}}","version":{{version}}}]
        """;

    public RegistryDecision Decide(string method, string target, string body = "") => Decide(new RegistryRequest(method, target, Encoding.UTF8.GetBytes(body)));

    public RegistryDecision Decide(RegistryRequest request)
    {
        var decision = CallMemory is null ? _api.Decide(State, request, Access) : _api.Decide(State, request, Access, CallMemory, default);
        Assert.True(decision.Records.Count == 0 || (RegistryApi.IsWrite(request) && decision.Response.Status == 200 && !decision.SafeWhenBehind));
        return decision;
    }

    public Reply Call(string method, string target, string body = "")
    {
        var decision = Decide(method, target, body);
        Append(decision.Records);
        return new Reply(decision.Response.Status, Encoding.UTF8.GetString(decision.Response.Body.Span));
    }

    public Reply Get(string target) => Call("GET", target);

    public Reply Delete(string target) => Call("DELETE", target);

    public Reply Post(string subject, string schema, string more = "") => Call("POST", $"/subjects/{subject}/versions", Body(schema, more));

    public int Register(string subject, string schema, string more = "") => (int)Post(subject, schema, more).Json["id"]!;

    public void Configure(string subject, string body) => Call("PUT", $"/config/{subject}", body).Succeeded();

    public void SetLevel(string subject, string level) => Configure(subject, $$"""{"compatibility":"{{level}}"}""");

    public Reply SetMode(string subject, string mode) => Call("PUT", $"/mode/{subject}", $$"""{"mode":"{{mode}}"}""");

    public void Purge(string path)
    {
        Delete(path).Succeeded();
        Delete(path + "?permanent=true").Succeeded();
    }

    /// <summary>Appends a record as another registry would.</summary>
    public void Produce(string key, string? value) =>
        Append([new RegistryRecord(Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value))]);

    public void Append(IEnumerable<RegistryRecord> records)
    {
        foreach (var record in records)
        {
            Log.Add(record);
            State = State.Apply(record.Key, record.Value, out string? problem);
            memory?.Hold(State);
            Problems.AddRange(problem is null ? [] : [problem]);
        }
    }

    /// <summary>A registry that starts on this topic after compaction.</summary>
    public TestRegistry Compacted(bool keepTombstones = false)
    {
        var next = new TestRegistry();
        next.Append(Log.AsEnumerable().Reverse().DistinctBy(
            record => Convert.ToHexString(record.Key)).Reverse().Where(record => keepTombstones || record.Value is not null));
        return next;
    }

    /// <summary>The responses to all reads that tell something about the state.</summary>
    public string[] Responses()
    {
        List<string> targets = ["/contexts", "/subjects", "/subjects?deleted=true", "/schemas?subjectPrefix=:*:&deleted=true", "/config", "/mode"];
        foreach (string subject in Get("/subjects?deleted=true").Json.AsArray().Select(name => Uri.EscapeDataString((string)name!)))
        {
            targets.AddRange([$"/subjects/{subject}/versions", $"/subjects/{subject}/versions/latest", $"/config/{subject}", $"/mode/{subject}"]);
        }

        foreach (var version in Get("/schemas?subjectPrefix=:*:&deleted=true").Json.AsArray())
        {
            targets.Add($"/schemas/ids/{version!["id"]}?fetchMaxId=true&subject={Uri.EscapeDataString((string)version["subject"]!)}");
            targets.Add($"/schemas/guids/{version["guid"]}");
        }

        return [.. targets.Select(target => $"{target} {Get(target).Text}")];
    }

    private static string Field(string field) => field.Split(':', '=') switch
    {
        [var name, var type] => $$"""{"name":"{{name}}","type":"{{type}}"}""",
        var parts => $$"""{"name":"{{parts[0]}}","type":"{{parts[1]}}","default":{{parts[2]}}}""",
    };

    public sealed record Reply(int Status, string Text)
    {
        public JsonNode Json => JsonNode.Parse(Succeeded().Text)!;

        /// <summary>The error code, or 200.</summary>
        public int Code => Status == 200 ? 200 : (int)JsonNode.Parse(Text)!["error_code"]!;

        public Reply Succeeded()
        {
            Assert.True(Status == 200, Text);
            return this;
        }
    }
}
