using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Barnabas.Architecture.Tests.Releases;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Releases;

/// <summary>Scripts, dashboards and alerts keep working: the routes, the fields of responses, and the metrics with their labels are those of the last release.</summary>
public sealed partial class HttpBaselineTests
{
    private static readonly string[] RegistryReads =
    [
        "/subjects", "/subjects/orders-value/versions", "/subjects/orders-value/versions/1", "/schemas", "/schemas/ids/1", "/schemas/ids/1/subjects",
        "/schemas/ids/1/versions", "/schemas/types", "/config", "/mode", "/contexts", "/v1/metadata/id", "/v1/metadata/version",
    ];

    private static readonly string[] ConsoleReads =
    [
        "topics", "topics/compacted", "topic?topic=orders", "topic/config?topic=orders", "records/schema?subject=orders-value", "groups", "group?group=billing",
        "queues", "subjects", "subject?subject=orders-value", "cluster", "session",
    ];

    /// <summary>The registry's page is generated from its router, and another test compares the two.</summary>
    [Fact]
    public void Every_route_is_there()
    {
        var console = ConsoleRoute().Matches(Repository.Read("src/Barnabas.Console/Serving/ApiRoutes.cs"))
            .Select(static route => $"{route.Groups[1]} /api{route.Groups[2]}");
        var registry =
            from cells in RowsOf("docs/reference/registry-api.md")
            where cells[0].StartsWith('/')
            from method in cells[1].Split(", ")
            select $"{method} {cells[0]}";
        Released.CompareLines("http-routes.txt", [.. console, .. registry]);
    }

    [Fact]
    public async Task Every_field_of_the_responses_is_there_with_its_type()
    {
        await using Site site = await StartAsync();
        var schema = new { schema = "\"string\"" };
        HashSet<string> lines = [];
        async Task NoteAsync(string method, string path, object? body = null)
        {
            using var request = new HttpRequestMessage(new HttpMethod(method), site.Url + path) { Content = body is null ? null : JsonContent.Create(body) };
            using var response = await site.Http.SendAsync(request);
            string text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {text}");
            string? type = response.Content.Headers.ContentType?.MediaType;
            lines.Add($"{method} {path}: {type}");
            lines.UnionWith(type?.EndsWith("json", StringComparison.Ordinal) == true ? FieldsOf(JsonNode.Parse(text), $"{method} {path}: $") : []);
        }

        // A list does not wait long for the age of the lag, which is null until it is known.
        await site.UntilAsync("GET groups", static list => list["groups"]!.AsArray().Any(static group => group!["ageMs"] is not null));
        await NoteAsync("POST", "/subjects/orders-value/versions", schema);
        await NoteAsync("POST", "/subjects/orders-value", schema);
        await NoteAsync("POST", "/compatibility/subjects/orders-value/versions/latest", schema);
        await NoteAsync("POST", "/api/records/search?topic=orders", new { });
        await NoteAsync("POST", "/api/records/tail?topic=orders", new { });
        await NoteAsync("POST", "/api/records?topic=orders", new { value = "", checkSchemas = false });
        foreach (string path in RegistryReads.Concat(ConsoleReads.Select(static call => $"/api/{call}")).Concat(["/health/live", "/health/ready", "/metrics"]))
        {
            await NoteAsync("GET", path);
        }

        Released.CompareLines("http-responses.txt", lines);
    }

    /// <summary>
    /// Another test compares the page's names with the instruments. All labels of a metric are one line, because a further label changes what a series means.
    /// </summary>
    [Fact]
    public async Task Every_metric_is_there_with_its_labels()
    {
        Dictionary<string, string> listed = RowsOf("docs/reference/metrics.md")
            .ToDictionary(static cells => cells[0], static cells => Sorted(cells[1].Split(", ", StringSplitOptions.RemoveEmptyEntries)));
        Released.CompareLines("metrics.txt", [.. listed.Select(static metric => $"{metric.Key}{{{metric.Value}}}")]);

        await using Site site = await StartAsync();
        Match[] scraped = [.. Series().Matches(await site.Http.GetStringAsync($"{site.Url}/metrics")).Where(series => listed.ContainsKey(series.Groups["name"].Value))];
        Assert.Contains(scraped, static series => series.Groups["name"].Value == "kafka_consumergroup_lag");
        Assert.Empty(
            from series in scraped
            let labels = Sorted(series.Groups["label"].Captures.Select(static label => label.Value))
            where labels != listed[series.Groups["name"].Value]
            select $"{series.Groups["name"]}{{{labels}}}");
    }

    private static async Task<Site> StartAsync()
    {
        Site site = await Site.StartAsync();
        await site.FillAsync("orders", 1, 5, Shop.Order);
        await site.CommitAsync("billing", "orders", 2);
        return site;
    }

    private static string Sorted(IEnumerable<string> labels) => string.Join(',', labels.Order(StringComparer.Ordinal));

    private static IEnumerable<string[]> RowsOf(string page) =>
        from line in Repository.Read(page).Split('\n')
        where line.StartsWith("| `", StringComparison.Ordinal)
        select line.Split('|')[1..].Select(static cell => cell.Trim(' ', '`')).ToArray();

    /// <summary>A null says nothing about its field's type, so it is left out.</summary>
    private static IEnumerable<string> FieldsOf(JsonNode? node, string path) => node switch
    {
        null => [],
        JsonObject fields => fields.SelectMany(field => FieldsOf(field.Value, $"{path}.{field.Key}")),
        JsonArray items => items.SelectMany(item => FieldsOf(item, $"{path}[]")).Prepend($"{path} is Array"),
        _ when node.GetValueKind() is JsonValueKind.True or JsonValueKind.False => [$"{path} is Boolean"],
        _ => [$"{path} is {node.GetValueKind()}"],
    };

    [GeneratedRegex("^ +\"([A-Z]+) (/[^\"]*)\" =>", RegexOptions.Multiline)]
    private static partial Regex ConsoleRoute();

    [GeneratedRegex("""^(?<name>\w+)(\{((?<label>\w+)="[^"]*",?)*\})? """, RegexOptions.Multiline)]
    private static partial Regex Series();
}
