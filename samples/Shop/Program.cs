using Barnabas.Testing;
using Shop;

// The demo brings its own broker, and discards all data when it stops. A real service would find these settings in its configuration.
await using KafkaCluster kafka = await KafkaCluster.StartAsync();
await kafka.CreateTopicAsync(Topics.Orders, partitions: 3);
await kafka.CreateTopicAsync(Topics.Payments, partitions: 3);
DirectoryInfo data = Directory.CreateTempSubdirectory("shop-");
string[] settings =
[
    $"--ConnectionStrings:kafka={kafka.BootstrapServers}",
    $"--ConnectionStrings:orders=Data Source={data.FullName}/orders.db;Pooling=False",
    $"--ConnectionStrings:payments=Data Source={data.FullName}/payments.db;Pooling=False",
];

try
{
    await using WebApplication shop = await ShopApplication.CreateAsync([.. settings, .. args]);
    Console.WriteLine($"The broker is at {kafka.BootstrapServers}");
    await shop.RunAsync();
}
finally
{
    data.Delete(recursive: true);
}
