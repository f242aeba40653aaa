using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.HonestClients;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>The loads of <see cref="HonestLoadTests"/> on the HTTP port. No call is retried.</summary>
internal static class HttpLoads
{
    /// <summary>All that one address, such as a reverse proxy, may open.</summary>
    private const int Connections = 200;

    public static Task BrowseAsync(HonestClients clients) => RunAsync(
        clients, 2 * Connections, async (http, i) => Assert.NotEmpty(await http.GetByteArrayAsync(i % 2 == 0 ? "/app.js" : "/metrics")));

    /// <summary>Twice as many as run at once, on records of the default largest size.</summary>
    public static async Task SearchAsync(HonestClients clients)
    {
        await clients.CreateAsync("searched", 1);
        ProduceRequest large = Produce("searched", 0, 1_000_000);
        await clients.RunAsync(4, 1, async (connection, _) => RequireSuccess(await CallAsync(connection, large, 9)));
        await RunAsync(clients, 8, static async (http, _) =>
            Assert.NotEmpty((await PostAsync(http, "/api/records/search?topic=searched", new { }))["records"]!.AsArray()));
    }

    /// <summary>The most bytes of one redrive, in records of the default largest size.</summary>
    public static async Task RedriveAsync(HonestClients clients)
    {
        const int Large = 67;
        await clients.CreateAsync("failed", 1);
        await clients.CreateAsync("retried", 1);
        byte[] value = new byte[1_000_000];
        new Random(1).NextBytes(value);
        ProduceRequest large = Produce("failed", [0], RecordBatchOptions.Default, value);
        await clients.RunAsync(Large, 1, async (connection, _) => RequireSuccess(await CallAsync(connection, large, 9)));
        await RunAsync(clients, 1, static async (http, _) =>
        {
            JsonNode preview = await PostAsync(http, "/api/redrive/preview?topic=failed", new { });
            JsonNode copied = await PostAsync(http, "/api/redrive?topic=failed", new { target = "retried", ends = preview["ends"] });
            Assert.Equal(Large + 1, (int)copied["records"]!);
        });
    }

    /// <summary>All instances of a service start at once, with a schema near the 1 MB that Confluent's registry stores.</summary>
    public static async Task RegisterLargeAsync(HonestClients clients)
    {
        await clients.Node.RegisterAsync("first", 1);
        await RunAsync(clients, 50, static (http, _) => RegisterAndReadAsync(http, "large", fields: 3000, docLength: 250));
    }

    public static async Task RegisterManyAsync(HonestClients clients)
    {
        const int Subjects = 5000;
        await clients.Node.RegisterAsync("first", 1);
        await RunAsync(clients, Subjects, static (http, i) => RegisterAndReadAsync(http, $"topic{i}", fields: 20, docLength: 60));
        Assert.Equal(Subjects + 1, (await clients.Node.Http.GetFromJsonAsync<string[]>("/subjects"))!.Length);
    }

    private static async Task RegisterAndReadAsync(HttpClient http, string name, int fields, int docLength)
    {
        var all = Enumerable.Range(0, fields).Select(i => $$"""{"name":"f{{i}}","type":"long","doc":"{{new string('x', docLength)}}"}""");
        string schema = $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', all)}}]}""";
        JsonNode registered = await PostAsync(http, $"/subjects/{name}-value/versions", new { schema });
        Assert.Equal(schema, (string?)(await http.GetFromJsonAsync<JsonNode>($"/schemas/ids/{registered["id"]}"))!["schema"]);
    }

    private static async Task<JsonNode> PostAsync(HttpClient http, string path, object body)
    {
        using var content = JsonContent.Create(body);
        await content.LoadIntoBufferAsync();
        using HttpResponseMessage response = await http.PostAsync(path, content);
        string text = await response.Content.ReadAsStringAsync();
        if (response.StatusCode == HttpStatusCode.RequestTimeout)
        {
            throw new TimeoutException(text);
        }

        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    private static async Task RunAsync(HonestClients clients, int calls, Func<HttpClient, int, Task> call)
    {
        using var handler = new HttpClientHandler { UseProxy = false, MaxConnectionsPerServer = Connections };
        using var http = new HttpClient(handler) { BaseAddress = clients.Node.Http.BaseAddress, Timeout = Bound };

        // Another client's connection would exceed the limit of this address, and the node would close a connection to make room.
        await UntilReadyAsync(http);
        var all = new ParallelOptions { MaxDegreeOfParallelism = Connections };
        await Parallel.ForAsync(0, calls, all, async (i, _) => await call(http, i));
    }
}
