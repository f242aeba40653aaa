using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.TotalsComparison;

/// <summary>The service of docs/develop/totals.md, without its web server.</summary>
internal static class BarnabasService
{
    public static Task RunAsync(Job job)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
        builder.Configuration["ConnectionStrings:kafka"] = job.Servers;
        builder.Services.AddKafkaTable<string, Total>(
            job.Output,
            options => options with { ValueDeserializer = Deserializers.Json<Total>() },
            new KafkaTableOptions { ValueSerializer = Serializers.Json<Total>() });
        builder.Services.AddKafkaProducer<string, string>(options => options with { TransactionalId = job.Group });
        builder.Services
            .AddKafkaConsumerService<string, Payment>(
                new() { Topics = [job.Input], TransactionalProducer = services => services.GetRequiredService<IKafkaProducer<string, string>>() },
                options => options with
                {
                    GroupId = job.Group,
                    AutoOffsetReset = AutoOffsetReset.Earliest,
                    ValueDeserializer = Deserializers.Json<Payment>(),
                })
            .Handle<AddPayment>();
        return builder.Build().RunAsync();
    }

    private sealed class AddPayment(KafkaTable<string, Total> totals) : ISingleRecordHandler<string, Payment>
    {
        public Task HandleAsync(ConsumerRecord<string, Payment> record, CancellationToken cancellation)
        {
            totals.Set(record.Key, totals.GetValueOrDefault(record.Key, Total.Zero).Add(record.Value));
            return Task.CompletedTask;
        }
    }
}
