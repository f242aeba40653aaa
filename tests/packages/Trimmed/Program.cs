using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

var builder = Host.CreateApplicationBuilder();
// The consumer may be there before the topic, and warn.
builder.Logging.SetMinimumLevel(LogLevel.Error);
builder.Services.AddKafkaProducer<string, string>(options => options with { BootstrapServers = args[0] });
builder.Services.AddKafkaConsumerService<string, string>(
    new() { Topics = ["trimmed"] },
    options => options with { BootstrapServers = args[0], GroupId = "trimmed", AutoOffsetReset = AutoOffsetReset.Earliest })
    .HandleBatches<Handler>();
using var host = builder.Build();
await host.StartAsync();
Console.WriteLine(await host.Services.GetRequiredService<IKafkaProducer<string, string>>().SendAsync(new("trimmed", "key", "testMessage")));
await host.WaitForShutdownAsync();

sealed class Handler(IHostApplicationLifetime lifetime) : IBatchHandler<string, string>
{
    public Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation)
    {
        Console.WriteLine(records.First().Value);
        lifetime.StopApplication();
        return Task.CompletedTask;
    }
}
