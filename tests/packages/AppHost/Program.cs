using System.Net.Sockets;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// The same program is the service, which saves building a second project.
if (args is ["service"])
{
    var service = Host.CreateApplicationBuilder();
    service.Services.AddKafkaProducer<string, string>();
    using var host = service.Build();

    // A producer would retry. This fails unless WaitFor has waited.
    string[] address = service.Configuration.GetConnectionString("kafka")!.Split(':');
    new TcpClient(address[0], int.Parse(address[1])).Dispose();
    await host.Services.GetRequiredService<IKafkaProducer<string, string>>().SendAsync(new("greetings", 2, null, "key", "hello"));
    using var registry = new HttpClient();
    await registry.GetStringAsync($"{service.Configuration["kafka_SchemaRegistryUrl"]}/subjects");
    return;
}

var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = args, DisableDashboard = true });
var kafka = builder.AddBarnabas("kafka").WithSetting("num.partitions", "3");
var kept = builder.AddBarnabas("kept").WithSetting("log.dirs", "kept data");
builder.AddExecutable("service", Environment.ProcessPath!, ".", "service").WithReference(kafka).WaitFor(kafka);

using var bound = new CancellationTokenSource(TimeSpan.FromMinutes(3));
await using var app = builder.Build();
await app.StartAsync(bound.Token);
var ended = await app.ResourceNotifications.WaitForResourceAsync("service", change => change.Snapshot.ExitCode is not null, bound.Token);
Console.WriteLine($"> service: {ended.Snapshot.ExitCode}");

string servers = (await kafka.Resource.ConnectionStringExpression.GetValueAsync(default))!;
await using (var consumer = new KafkaConsumer<string, string>(new() { BootstrapServers = servers, AutoOffsetReset = AutoOffsetReset.Earliest }))
{
    consumer.Assign([new("greetings", 2)]);
    Console.WriteLine($"> read: {(await consumer.PollAsync(TimeSpan.FromSeconds(60)))[0].Value}");
}

foreach (var resource in new[] { kafka.Resource, kept.Resource })
{
    await app.ResourceNotifications.WaitForResourceHealthyAsync(resource.Name, bound.Token);
    await using var admin = new AdminClient(new() { BootstrapServers = (await resource.ConnectionStringExpression.GetValueAsync(default))! });
    var broker = ConfigResource.Broker(1);
    var settings = (await admin.DescribeConfigsAsync([broker])).EnsureSuccess()[broker];
    Console.WriteLine($"> {resource.Name} flushes: {settings.Find("barnabas.flush.before.ack")?.Value ?? "true"}");
}

using var http = new HttpClient();
Console.WriteLine($"> console: {(await http.GetAsync(kafka.Resource.ConsoleEndpoint.Url)).EnsureSuccessStatusCode().Content.Headers.ContentType!.MediaType}");
Console.WriteLine($"> temporary directories: {Directory.GetDirectories(Path.GetTempPath(), "barnabas-aspire-*").Length}");
await app.StopAsync();
