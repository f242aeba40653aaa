using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Network.Serving;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Api;

[Slow]
public sealed class AuditTests
{
    private readonly LogLines _log = new();

    [Fact]
    public async Task The_audit_has_the_logins_reads_writes_and_refusals_of_the_console_and_the_registry()
    {
        await using (var site = await Site.StartAsync(new()
        {
            Configuration = new Dictionary<string, string> { ["barnabas.audit.enable"] = "true" },
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users = [new("ann") { Password = "secret" }],
            Logging = _log,
        }))
        {
            await site.Cluster.CreateTopicAsync("orders");
            await site.CallAsync("POST session", new { user = "misplaced", password = "wrong" }, HttpStatusCode.Unauthorized);
            await site.CallAsync("POST session", new { user = "admin", password = PasswordOfAdmin(site) });
            await site.CallAsync("POST records?topic=orders", new { value = "confidential"u8.ToArray() });
            Assert.Single((await site.CallAsync("POST records/search?topic=orders", new { }))["records"]!.AsArray());
            await site.CallAsync("POST session", new { user = "ann", password = "secret" });
            await site.CallAsync("DELETE topic?topic=orders", null, HttpStatusCode.Forbidden);

            Assert.Equal(HttpStatusCode.OK, await CallRegistryAsync(site, "ann:secret", "subjects?deleted=true"));
            Assert.Equal(HttpStatusCode.Forbidden, await CallRegistryAsync(site, "ann:secret", "subjects/orders-value/versions"));
            Assert.Equal(HttpStatusCode.Unauthorized, await CallRegistryAsync(site, "misplaced:wrong", "subjects"));
            await site.Cluster.StopAsync();
        }

        string[] lines = [.. _log.Texts.Where(static text => text.Contains("\"class_uid\""))];
        HashSet<string> expected =
        [
            "console Failure",
            "console Success User:admin",
            "console Success User:admin Write orders",
            "console Success User:admin Read orders",
            "console Failure User:ann DELETE /api/topic",
            "registry Success User:ann",
            "registry Success User:ann GET /subjects",
            "registry Failure User:ann GET /subjects/orders-value/versions",
            "registry Failure",
        ];
        Assert.Superset(expected, lines.Select(Summary).ToHashSet());
        Assert.All(lines, static line => Assert.DoesNotMatch("misplaced|secret|confidential", line));
    }

    private static string PasswordOfAdmin(Site site) => site.Cluster.SchemaRegistryProperties()
        .Single(static pair => pair.Key.EndsWith("user.info", StringComparison.Ordinal)).Value.Split(':', 2)[1];

    private static async Task<HttpStatusCode> CallRegistryAsync(Site site, string credentials, string target)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{site.Url}/{target}");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials)));
        using var response = await site.Http.SendAsync(request);
        return response.StatusCode;
    }

    private static string Summary(string text)
    {
        JsonNode line = JsonNode.Parse(text[text.IndexOf('{')..])!;
        JsonNode? service = line["service"] ?? line["api"]?["service"];
        JsonNode? user = line["user"] ?? line["actor"]?["user"];
        JsonNode?[] parts = [service?["name"], line["status"], user?["name"], line["api"]?["operation"], line["resources"]?[0]?["name"]];
        return string.Join(' ', parts.OfType<JsonNode>());
    }
}
