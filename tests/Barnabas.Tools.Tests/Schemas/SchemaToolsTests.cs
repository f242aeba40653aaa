using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Schemas;

/// <summary><c>barnabas schemas</c>, and the console producer and consumer with schemas, against a registry that needs a login.</summary>
[Slow]
public sealed class SchemaToolsTests(SecureCluster secure) : IClassFixture<SecureCluster>, IDisposable
{
    private const string Order = """{"type":"record","name":"Order","fields":[{"name":"customer","type":"string"}]}""";
    private const string Proto = "syntax = \"proto3\";\n// Für Kunden\nmessage Tax {}\nmessage Order {\n  string customer = 1;\n}\n";
    private const string Json = """{"type":"object","properties":{"customer":{"type":"string"}}}""";

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("barnabas-schemas-");
    private readonly string _topic = $"orders-{Guid.NewGuid():N}";
    private Task? _created;

    private string Subject => $"--subject {_topic}-value";

    private string Registry =>
        Save("registry.properties", string.Join('\n', secure.Kafka.SchemaRegistryProperties().Select(static pair => $"{pair.Key}={pair.Value}")));

    public void Dispose() => _files.Delete(recursive: true);

    [Fact]
    public async Task A_subject_is_registered_checked_compared_and_deleted()
    {
        string breaking = Save("2.avsc", Order.Replace("}]", """},{"name":"amount","type":"int"}]""", StringComparison.Ordinal));
        Assert.Contains("is version 1 of", (await SchemasAsync($"register {Subject} --file {Save("1.avsc", Order)}")).Succeeded().Out);
        Assert.Contains("amount", (await SchemasAsync($"check {Subject} --file {breaking}")).Failed().Out);
        Assert.Contains("amount", (await SchemasAsync($"register {Subject} --file {breaking}")).Failed().Error);
        Assert.Equal(["FORWARD"], (await SchemasAsync($"level {Subject} --set forward")).Succeeded().Lines);
        (await SchemasAsync($"check {Subject} --file {breaking}")).Succeeded();
        int id = (int)JsonNode.Parse((await SchemasAsync($"register {Subject} --file {breaking} --output json")).Succeeded().Out)![0]!["id"]!;

        Assert.Contains($"{_topic}-value", (await SchemasAsync("list")).Lines);
        Assert.Equal($"2\t{id}\tAVRO", (await SchemasAsync($"list {Subject}")).Lines[1]);
        Assert.Contains("      \"name\": \"amount\",", (await SchemasAsync($"get --id {id}")).Lines);
        Assert.Equal(1, (int)JsonNode.Parse((await SchemasAsync($"get {Subject} --schema-version 1 --output json")).Out)![0]!["version"]!);
        string[] diff = (await SchemasAsync($"diff {Subject}")).Succeeded().Lines[2..];
        Assert.Equal(4, diff.Count(static line => line[0] != ' '));
        Assert.Contains("+      \"name\": \"amount\",", diff);

        Assert.Equal(["BACKWARD"], (await SchemasAsync($"level {Subject} --reset")).Succeeded().Lines);
        Assert.Equal(["READONLY"], (await SchemasAsync($"mode {Subject} --set readonly")).Succeeded().Lines);
        (await SchemasAsync($"delete {Subject}")).Failed();
        Assert.Equal(["READWRITE"], (await SchemasAsync($"mode {Subject} --reset")).Succeeded().Lines);
        Assert.StartsWith("Soft-deleted version 2 ", (await SchemasAsync($"delete {Subject} --schema-version latest")).Succeeded().Out);
        Assert.Equal(2, (await SchemasAsync($"list {Subject} --deleted")).Succeeded().Lines.Length);
        (await SchemasAsync($"delete {Subject} --permanent --yes")).Failed();
        (await SchemasAsync($"delete {Subject}")).Succeeded();
        Assert.Contains("add --yes", (await SchemasAsync($"delete {Subject} --permanent")).Failed().Error);
        Assert.StartsWith("Permanently deleted versions 1, 2 ", (await SchemasAsync($"delete {Subject} --permanent --yes")).Succeeded().Out);
    }

    [Theory]
    [InlineData("order.avsc", Order, "AVRO")]
    [InlineData("order.txt", Proto, "PROTOBUF")]
    [InlineData("order.json", Json, "JSON")]
    public async Task A_file_is_the_same_schema_however_windows_saves_it(string name, string text, string type)
    {
        string path = Save(name, text);
        string first = (await SchemasAsync($"register {Subject} --file {path}")).Succeeded().Out;
        Assert.StartsWith($"The {type} schema", first);

        foreach (Encoding encoding in new[] { Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode })
        {
            await File.WriteAllTextAsync(path, text.ReplaceLineEndings("\r\n") + "\r\n", encoding);
            Assert.Equal(first, (await SchemasAsync($"register {Subject} --file {path}")).Succeeded().Out);
        }
    }

    [Fact]
    public async Task References_are_registered_and_followed()
    {
        (await SchemasAsync($"register --subject {_topic}/order.proto --file {Save("order.proto", Proto)}")).Succeeded();
        string outer = Save("cart.proto", "syntax = \"proto3\"; import \"order.proto\"; message Cart { Order order = 1; }");
        (await SchemasAsync($"register {Subject} --file {outer} --reference order.proto={_topic}/order.proto:1")).Succeeded();

        (await ProduceAsync("""{"order":{"customer":"ann"}}""")).Succeeded();

        Assert.Equal(["""{"order":{"customer":"ann"}}"""], (await ConsumeAsync(1)).Succeeded().Lines);
    }

    [Theory]
    [InlineData(Order)]
    [InlineData(Json, "schema.id.in.header=true")]
    [InlineData(Proto, "value.schema.full.name=Order")]
    [InlineData(Proto, "value.schema.full.name=Order", "schema.id.in.header=true")]
    public async Task Lines_are_encoded_and_decoded(string schema, params string[] more)
    {
        const string Lines = "\uFEFF\"a\"\t{ \"customer\": \"Zoë\" }\r\n\r\n\"b\"\tNULL\r\n";

        (await ProduceAsync(Lines, [$"value.schema={schema}", "key.schema=\"string\"", "parse.key=true", "null.marker=NULL", .. more])).Succeeded();

        Assert.Equal(["\"a\"\t{\"customer\":\"Zoë\"}", "\"b\"\tnull"], (await ConsumeAsync(2, "--formatter-property print.key=true")).Succeeded().Lines);
        Assert.Equal("Zoë", (string?)JsonNode.Parse((await ConsumeAsync(1, "--output json")).Out)!["value"]!["customer"]);
    }

    [Fact]
    public async Task Plain_text_passes_although_a_registry_is_named()
    {
        Assert.Contains("sent as text", (await ProduceAsync("a book\n\na pen\n")).Succeeded().Error);
        (await ProduceAsync("{ \"customer\": \"ann\" }", $"value.schema={Order}")).Succeeded();

        Assert.Equal("a book\n\na pen\n{\"customer\":\"ann\"}\n", (await ConsumeAsync(4)).Succeeded().Out.ReplaceLineEndings("\n"));
        Assert.Equal("a book", (string?)JsonNode.Parse((await ConsumeAsync(1, "--output json")).Succeeded().Out)!["value"]);
    }

    [Fact]
    public async Task Bytes_that_only_look_like_a_prefix_are_printed_as_they_are()
    {
        const string Lines = "\0\0\0\0\0\0\0A\n\0binary\n\0another\n";
        (await ProduceAsync(Lines)).Succeeded();

        ToolResult result = (await ConsumeAsync(3)).Succeeded();

        Assert.Equal(Lines, result.Out.ReplaceLineEndings("\n"));
        Assert.StartsWith("Offset 1 of", Assert.Single(result.Error.Split('\n'), static line => line.Contains("the registry lacks")));
        Assert.Contains("cannot be decoded", (await ConsumeAsync(1, "--formatter AvroMessageFormatter")).Failed().Error);
    }

    [Fact]
    public async Task Plain_text_is_refused_if_a_schema_is_asked_for()
    {
        Assert.Contains("not found", (await ProduceAsync("a book", "value.schema.type=avro")).Failed().Error);
        (await ProduceAsync("a book")).Succeeded();

        Assert.Contains("no schema id", (await ConsumeAsync(1, "--formatter AvroMessageFormatter")).Failed().Error);
    }

    [Fact]
    public async Task A_line_that_does_not_fit_stops_the_producer_after_the_lines_before_it()
    {
        int id = (int)JsonNode.Parse((await SchemasAsync($"register {Subject} --file {Save("1.avsc", Order)} --output json")).Out)![0]!["id"]!;

        string error = (await ProduceAsync("{\"customer\":\"ann\"}\n{\"customer\":7}\n", $"value.schema.id={id}")).Failed().Error;

        Assert.Matches("line number 2 does not fit.*customer", error);
        string flags = "--formatter io.confluent.kafka.formatter.AvroMessageFormatter --formatter-property print.schema.ids=true";
        Assert.Equal([$"{{\"customer\":\"ann\"}}\t{id}"], (await ConsumeAsync(1, flags)).Succeeded().Lines);
    }

    [Fact]
    public async Task A_record_is_neither_skipped_nor_committed_because_the_registry_refuses_the_login()
    {
        (await ProduceAsync("{\"customer\":\"ann\"}", $"value.schema={Order}")).Succeeded();
        string wrong = "--formatter-property schema.registry.basic.auth.user.info=admin:wrong";

        Assert.Contains("Stopped at offset 0", (await ConsumeAsync(1, $"--group {_topic} --skip-message-on-error {wrong}")).Failed().Error);

        Assert.Single((await ConsumeAsync(1, $"--group {_topic}")).Succeeded().Lines);
    }

    [Theory]
    [InlineData("--url ftp://localhost list", "must be a list of URLs")]
    [InlineData("--url localhost:1 get --subject s --schema-version 0", "a number from 1")]
    [InlineData("--url localhost:1 register --subject s --file missing.avsc", "cannot be read")]
    public async Task Mistakes_are_named(string arguments, string message) =>
        Assert.Contains(message, (await OurTool.RunAsync("schemas", arguments)).Failed().Error);

    [Fact]
    public async Task The_registry_inherits_the_login_and_a_refusal_names_the_user()
    {
        var properties = secure.Kafka.ClientProperties();
        properties["schema.registry.url"] = secure.Kafka.SchemaRegistryUrl;
        string file = Save("client", PropertiesText.Format(properties));
        (await OurTool.RunAsync("schemas", $"list --command-config {file}")).Failed();
        await File.AppendAllTextAsync(file, "\nbasic.auth.credentials.source=SASL_INHERIT\n");
        (await OurTool.RunAsync("schemas", $"list --command-config {file}")).Succeeded();

        ToolResult refused = await OurTool.RunAsync("produce", $"orders {secure.As(SecureCluster.Guest)}", "a");
        Assert.Contains("User:guest needs Write on the topic orders", refused.Failed().Error);
    }

    private string Save(string name, string text)
    {
        string path = Path.Combine(_files.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }

    private Task<ToolResult> SchemasAsync(string arguments) => OurTool.RunAsync("schemas", $"--command-config {Registry} {arguments}");

    private async Task<ToolResult> ProduceAsync(string lines, params string[] properties)
    {
        await (_created ??= secure.Kafka.CreateTopicAsync(_topic));
        string[] flags = OurTool.Words($"{secure.As()} --topic {_topic} --request-timeout-ms 30000 --reader-config {Registry}");
        return await OurTool.RunAsync(
            "console-producer", [.. flags, .. properties.SelectMany(static property => new[] { "--reader-property", property })], lines);
    }

    private Task<ToolResult> ConsumeAsync(int count, string more = "") =>
        OurTool.RunAsync("console-consumer", $"{secure.As()} --topic {_topic} --from-beginning --max-messages {count} --formatter-config {Registry} {more}");
}
