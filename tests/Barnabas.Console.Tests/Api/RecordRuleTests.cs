using System.Net;
using System.Text.Json.Nodes;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

/// <summary>Producing to a subject with the rules of a data contract.</summary>
public sealed class RecordRuleTests(Shop shop)
{
    private const string Tagged = """{"type":"record","name":"Customer","fields":[{"name":"card","type":"string","confluent:tags":["PII"]}]}""";

    private static readonly byte[] Value = [.. """{"card":"1234"}"""u8];

    private Site Site => shop.Site;

    [Fact]
    public async Task A_field_with_an_encryption_rule_is_refused_unless_it_is_already_encoded()
    {
        await Site.Cluster.CreateTopicAsync("cards");
        await SchemaSamples.RegisterAsync(Site, "cards-value", "AVRO", Tagged);
        int id = await AddRuleAsync("cards-value", new { name = "hide", type = "ENCRYPT", tags = (string[])["PII"] });

        foreach (var (version, checkSchemas) in new (int?, bool)[] { (null, true), (null, false), (1, true), (2, false) })
        {
            var body = new { value = Value, valueSchema = new { subject = "cards-value", version }, checkSchemas };
            var refusal = await Site.CallAsync("POST records?topic=cards", body, HttpStatusCode.BadRequest);
            Assert.Contains("'hide' (ENCRYPT) of cards-value", (string?)refusal["error"]);
        }

        var ofText = await Site.CallAsync("POST records?topic=cards", new { value = Value, checkSchemas = true }, HttpStatusCode.Conflict);
        Assert.Contains("'hide' (ENCRYPT) of cards-value", (string?)ofText["error"]);
        var copy = await Site.CallAsync("POST records?topic=cards", new { value = SchemaSamples.Framed(id, "0278"), checkSchemas = true });
        Assert.Equal(0, (int)copy["offset"]!);
    }

    [Fact]
    public async Task Another_rule_causes_a_warning()
    {
        await Site.Cluster.CreateTopicAsync("checked-cards");
        await AddRuleAsync("checked-cards-value", new { name = "valid", type = "CEL" });

        var body = new { value = Value, valueSchema = new { subject = "checked-cards-value" }, checkSchemas = true };
        var sent = await Site.CallAsync("POST records?topic=checked-cards", body);

        Assert.Contains("'valid' (CEL) of checked-cards-value is not executed", (string?)Assert.Single(sent["warnings"]!.AsArray()));
    }

    private async Task<int> AddRuleAsync(string subject, object rule)
    {
        var version = new { schema = Tagged, ruleSet = new { domainRules = new[] { rule } } };
        using var response = await Site.Http.PostAsJsonAsync($"{Site.Url}/subjects/{subject}/versions", version);
        return (int)(await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["id"]!;
    }
}
