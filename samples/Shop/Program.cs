using Barnabas.Testing;
using Shop;

// The demo brings its own broker and databases unless arguments name others, and discards their data when it stops.
IConfiguration given = new ConfigurationBuilder().AddCommandLine(args).Build();
bool hasBrokers = (given.GetConnectionString("kafka") ?? given["ClientFile"]) is not null;
await using KafkaCluster? kafka = hasBrokers ? null : await KafkaCluster.StartAsync();
DirectoryInfo data = Directory.CreateTempSubdirectory("shop-");
string[] settings =
[
    $"--ConnectionStrings:kafka={kafka?.BootstrapServers}",
    $"--ConnectionStrings:orders=Data Source={data.FullName}/orders.db;Pooling=False",
    $"--ConnectionStrings:payments=Data Source={data.FullName}/payments.db;Pooling=False",
];

try
{
    await using WebApplication shop = await ShopApplication.CreateAsync([.. settings, .. args]);
    if (given["ClientFile"] is null)
    {
        Console.WriteLine($"The broker is at {shop.Configuration.GetConnectionString("kafka")}");
    }

    await shop.RunAsync();
}
finally
{
    data.Delete(recursive: true);
}
