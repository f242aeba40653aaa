using System.Net;
using System.Text.Json.Nodes;

namespace Barnabas.Tools.Tests.Everyday;

/// <summary><c>produce</c> and the console producer write nothing in clear that a rule would encrypt.</summary>
public sealed class SchemaRuleTests : Workstation
{
    private const string Plain = """{"type":"record","name":"Customer","fields":[{"name":"card","type":"string"}]}""";
    private const string Tagged = """{"type":"record","name":"Customer","fields":[{"name":"card","type":"string","confluent:tags":["PII"]}]}""";
    private const string Encrypting = """{"name":"hide","type":"ENCRYPT","mode":"WRITEREAD","tags":["PII"]}""";
    private const string Line = """{"card":"1234"}""";

    private string Produce => $"produce orders --schema-registry {Kafka.SchemaRegistryUrl}";

    private string ConsoleProducer => $"console-producer --bootstrap-server {Kafka.BootstrapServers} --topic orders "
        + $"--reader-property schema.registry.url={Kafka.SchemaRegistryUrl}";

    [Fact]
    public async Task Text_is_refused_however_its_schema_is_chosen()
    {
        int old = await AddAsync("orders-value", Plain, rule: null);
        int id = await AddAsync("orders-value", Tagged, Encrypting);
        await File.WriteAllTextAsync(Path.Combine(Home, "new.avsc"), Plain.Replace("\"fields\"", "\"doc\":\"New.\",\"fields\""));
        (string Command, string Input)[] attempts =
        [
            (Produce, Line),
            ($"{Produce} --value-schema {old}", Line),
            ($"{Produce} --input json", $$$"""{"value":{{{Line}}},"valueSchema":{"id":{{{id}}}}}"""),
            ($"{Produce} --input json", """{"valueBase64":"MTIzNA=="}"""),
            (ConsoleProducer, Line),
            ($"{ConsoleProducer} --reader-property value.schema.id={old}", Line),
            ($"{ConsoleProducer} --reader-property value.schema.file=~/new.avsc", Line),
        ];

        foreach (var (command, input) in attempts)
        {
            Assert.Contains("The rule 'hide' (ENCRYPT) of orders-value demands encryption", await ErrorAsync(command, input));
        }

        Assert.Empty(await ReadAsync("orders"));
    }

    [Fact]
    public async Task The_rule_of_another_subject_counts()
    {
        int id = await AddAsync("Customer", Tagged, Encrypting);

        Assert.Contains("'hide' (ENCRYPT) of Customer", await ErrorAsync($"{Produce} --value-schema Customer", Line));
        Assert.Contains($"'hide' (ENCRYPT) of schema {id}", await ErrorAsync($"{Produce} --value-schema {id}", Line));
        Assert.Contains("'hide'", await ErrorAsync($"{ConsoleProducer} --reader-property value.schema.id={id}", Line));
        Assert.Empty(await ReadAsync("orders"));
    }

    [Theory]
    [InlineData("orders-Customer")]
    [InlineData("Customer")]
    [InlineData("customers-value")]
    public async Task A_rule_that_is_newer_than_the_topics_records_counts(string subject)
    {
        int old = await AddAsync(subject, Plain, rule: null);
        await LinesAsync($"{Produce} --value-schema {subject}", Line);
        await AddAsync(subject, Tagged, Encrypting);
        (string Command, string Input)[] attempts =
        [
            (Produce, Line),
            ($"{Produce} --value-schema Customer", Line),
            ($"{Produce} --value-schema {old}", Line),
            ($"{Produce} --input json", $$$"""{"value":{{{Line}}},"valueSchema":{"id":{{{old}}}}}"""),
        ];

        foreach (var (command, input) in attempts)
        {
            Assert.Contains($"'hide' (ENCRYPT) of {subject} demands encryption", await ErrorAsync(command, input));
        }

        Assert.Single(await ReadAsync("orders"));
    }

    [Theory]
    [InlineData("", Line)]
    [InlineData("", $"\0\0\0\0\u0001\0\n{Line}")]
    [InlineData("--input json", """{"valueBase64":"MTIzNA=="}""")]
    public async Task A_value_without_a_schema_is_refused_if_a_type_of_the_topic_is_encrypted(string flags, string input)
    {
        await AddAsync("orders-Customer", Tagged, Encrypting);

        Assert.Contains("'hide' (ENCRYPT) of orders-Customer", await ErrorAsync($"{Produce} {flags}", input));

        Assert.All(await ReadAsync("orders"), static record => Assert.Equal(0, record.Value![0]));
    }

    [Fact]
    public async Task Rules_of_other_topics_and_other_types_stop_nothing()
    {
        await AddAsync("orders-eu-Customer", Plain, rule: null);
        foreach (string subject in new[] { "orders-eu-Customer", "orders-eu-value", "orders-archive", "Customer" })
        {
            await AddAsync(subject, Tagged, Encrypting);
        }

        await LinesAsync(Produce, "text");
        int shared = await AddAsync("orders-Customer", Plain, rule: null);
        await AddAsync("orders-Payment", Tagged.Replace("Customer", "Payment"), Encrypting);
        await LinesAsync($"{Produce} --value-schema {shared} --key ann", Line);
        await LinesAsync($"{Produce} --key ann --null-marker NULL", "NULL");
        await LinesAsync("produce orders --raw", "text");

        Assert.Equal(4, (await ReadAsync("orders")).Length);
    }

    [Fact]
    public async Task A_registry_that_fails_to_list_its_subjects_stops_plain_text_only_if_it_is_required()
    {
        const string Configured = "produce orders --command-config ~/client";
        string url = $"http://127.0.0.1:{Ports.Next()}/";
        using HttpListener registry = new() { Prefixes = { url } };
        registry.Start();
        await File.WriteAllTextAsync(Path.Combine(Home, "client"), $"schema.registry.url={url}\nschema.registry.max.retries=0");
        _ = Task.Run(ServeAsync);

        Assert.Contains("cannot be checked against the subjects that begin with orders-", await NotesAsync(Configured, "text"));
        Assert.Contains("Add --raw", await ErrorAsync($"{Configured} --schema-registry {url}", "text"));

        Assert.Single(await ReadAsync("orders"));

        async Task ServeAsync()
        {
            while (registry.IsListening)
            {
                HttpListenerContext call = await registry.GetContextAsync();
                bool isList = call.Request.Url!.AbsolutePath == "/subjects";
                call.Response.StatusCode = isList ? 504 : 404;
                call.Response.Close(isList ? [] : [.. """{"error_code":40401,"message":"No such subject"}"""u8], willBlock: false);
            }
        }
    }

    [Fact]
    public async Task Encoded_records_are_still_copied()
    {
        byte[] encrypted = [0, 0, 0, 0, (byte)await AddAsync("orders-value", Tagged, Encrypting), 8, .. "c2Vj"u8];
        await LinesAsync($"{Produce} --input json", $$"""{"valueBase64":"{{Convert.ToBase64String(encrypted)}}"}""");

        string[] export = await LinesAsync("consume orders --until end --output json");
        await LinesAsync($"{Produce} --input json", Assert.Single(export));

        Assert.Equal([encrypted, encrypted], (await ReadAsync("orders")).Select(static record => record.Value));
    }

    [Fact]
    public async Task Another_rule_is_named_once()
    {
        await AddAsync("orders-value", Tagged, """{"name":"valid","type":"CEL","mode":"WRITE"}""");

        foreach (string command in new[] { Produce, ConsoleProducer })
        {
            string[] notes = (await NotesAsync(command, $"{Line}\n{Line}\n")).Split('\n');
            Assert.Single(notes, static note => note.Contains("'valid' (CEL) of orders-value is not executed"));
        }

        Assert.Equal(4, (await ReadAsync("orders")).Length);
    }

    private async Task<int> AddAsync(string subject, string schema, string? rule)
    {
        var version = new JsonObject { ["schema"] = schema, ["ruleSet"] = rule is null ? null : JsonNode.Parse($$"""{"domainRules":[{{rule}}]}""") };
        using var http = new HttpClient();
        using var response = await http.PostAsJsonAsync($"{Kafka.SchemaRegistryUrl}/subjects/{subject}/versions", version);
        return (int)(await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["id"]!;
    }
}
