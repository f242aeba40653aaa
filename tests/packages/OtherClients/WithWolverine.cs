using Barnabas.Testing;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.Kafka;

public record OrderPlaced(string Goods);

public static class OrderPlacedHandler
{
    public static readonly TaskCompletionSource<string> Received = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static void Handle(OrderPlaced order) => Received.TrySetResult(order.Goods);
}

static class WithWolverine
{
    public static async Task<string> PublishAndHandleAsync()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("orders");

        using IHost host = await new HostBuilder().UseWolverine(options =>
        {
            options.UseKafka(kafka.BootstrapServers)
                .ConfigureConsumers(config => config.AutoOffsetReset = Confluent.Kafka.AutoOffsetReset.Earliest);
            options.PublishMessage<OrderPlaced>().ToKafkaTopic("orders");
            options.ListenToKafkaTopic("orders");
        }).StartAsync();

        await host.MessageBus().PublishAsync(new OrderPlaced("a lamp"));
        string goods = await OrderPlacedHandler.Received.Task.WaitAsync(TimeSpan.FromSeconds(60));
        await host.StopAsync();
        return goods;   // a lamp
    }
}
