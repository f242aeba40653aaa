#:project ../src/Barnabas.Client/Barnabas.Client.csproj

// Uses a topic as a work queue: sends five jobs, and lets three workers of a share group settle them. Job 2 fails once, and job 4 is rejected.
//     dotnet run samples/WorkQueue.cs [localhost:9092] [jobs] [workers]

using Barnabas.Client.Producing;
using Barnabas.Client.Sharing;

string servers = args.ElementAtOrDefault(0) ?? "localhost:9092";
string topic = args.ElementAtOrDefault(1) ?? "jobs";
string group = args.ElementAtOrDefault(2) ?? "workers";

await using var producer = new KafkaProducer<string?, string>(new() { BootstrapServers = servers });
await Task.WhenAll(Enumerable.Range(1, 5).Select(job => producer.SendAsync(new(topic, null, $"job {job}"))));

await using var jobs = new KafkaShareConsumer<string?, string>(new()
{
    BootstrapServers = servers,
    GroupId = group,
    ShareAcquireMode = ShareAcquireMode.RecordLimit,
    MaxPollRecords = 3,
});
jobs.Subscribe([topic]);
int open = 5;
await Task.WhenAll(WorkAsync(), WorkAsync(), WorkAsync());

async Task WorkAsync()
{
    await foreach (Delivery<string?, string> delivery in jobs.ReadAllAsync())
    {
        if (delivery is { Value: "job 2", DeliveryCount: 1 })
        {
            Console.WriteLine($"{delivery.Value}: released");
            delivery.Release();
            continue;
        }

        bool isHopeless = delivery.Value == "job 4";
        await (isHopeless ? delivery.RejectAsync() : delivery.AcceptAsync());
        Console.WriteLine($"{delivery.Value}: {(isHopeless ? "rejected" : "accepted")} in delivery {delivery.DeliveryCount}");
        if (Interlocked.Decrement(ref open) == 0)
        {
            // Ends the loops of all workers.
            await jobs.CloseAsync();
        }
    }
}
