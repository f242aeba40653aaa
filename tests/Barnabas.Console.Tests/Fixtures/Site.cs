using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Barnabas.Broker;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Client.Records;
using Barnabas.Testing;
using Barnabas.WebConsole.Serving;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests.Fixtures;

/// <summary>The console of a cluster's first node, and a client of its API. Owns the cluster.</summary>
internal sealed class Site(KafkaCluster cluster, ConsoleServer server) : IAsyncDisposable
{
    public KafkaCluster Cluster => cluster;

    public string Url => server.Address.ToString();

    public HttpClient Http { get; } = new(new HttpClientHandler { UseProxy = false, ServerCertificateCustomValidationCallback = (_, certificate, _, _) => certificate?.Subject == "CN=broker" });

    public static async Task<Site> StartAsync(KafkaClusterOptions? options = null, string address = "127.0.0.1:0", TimeProvider? time = null)
    {
        var cluster = await KafkaCluster.StartAsync(options);
        return new(cluster, await ServeAsync(cluster.Broker, address, time));
    }

    /// <summary>Opens the HTTP port of a broker.</summary>
    public static async Task<ConsoleServer> ServeAsync(KafkaBroker broker, string address = "127.0.0.1:0", TimeProvider? time = null)
    {
        var server = await ConsoleServer.StartAsync(HttpAddress.Parse(address), broker.Monitor.Configuration, () => broker, time ?? TimeProvider.System, NullLoggerFactory.Instance);
        server.Monitoring.Attach(broker);
        return server;
    }

    /// <summary>Makes a call such as "GET topics", and checks its status.</summary>
    public async Task<JsonNode> CallAsync(string call, object? body = null, HttpStatusCode expected = HttpStatusCode.OK)
    {
        using var request = RequestOf(call, body);
        using var response = await Http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, $"{call}: {response.StatusCode} {text}");
        return JsonNode.Parse(text)!;
    }

    /// <summary>Makes a call that accepts an event stream, and returns as soon as the headers have arrived.</summary>
    public Task<HttpResponseMessage> OpenAsync(string call, object? body = null)
    {
        var request = RequestOf(call, body);
        request.Headers.Accept.Add(new("text/event-stream"));
        return Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>The events of a call, as .NET's parser reads them.</summary>
    public async IAsyncEnumerator<SseItem<JsonNode>> FollowAsync(string call, object? body = null)
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var response = await OpenAsync(call, body);
        await foreach (var item in SseParser.Create(await response.Content.ReadAsStreamAsync(), (_, data) => JsonNode.Parse(data)!).EnumerateAsync(patience.Token))
        {
            yield return item;
        }
    }

    public Task UntilAsync(string call, Predicate<JsonNode> holds) => cluster.UntilAsync(async _ => holds(await CallAsync(call)), $"{call} answers as expected", TimeSpan.FromMinutes(2));

    public async Task FillAsync<T>(string topic, int partitions, int count, Func<int, ProducerRecord<string?, T>> record)
    {
        await cluster.CreateTopicAsync(topic, partitions);
        await using var producer = cluster.CreateProducer<string?, T>();
        await Task.WhenAll(Enumerable.Range(0, count).Select(number => producer.SendAsync(record(number) with { Topic = topic, Partition = number % partitions })));
    }

    public async Task CommitAsync(string group, string topic, params long[] offsets) => (await cluster.Admin.AlterConsumerGroupOffsetsAsync(
        group, offsets.Index().ToDictionary(offset => new TopicPartition(topic, offset.Index), offset => new OffsetAndMetadata(offset.Item)))).EnsureSuccess();

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await server.DisposeAsync();
        await cluster.DisposeAsync();
    }

    private HttpRequestMessage RequestOf(string call, object? body) => new(new(call.Split(' ')[0]), $"{Url}/api/{call.Split(' ')[1]}") { Content = JsonContent.Create(body) };
}
