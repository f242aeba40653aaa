#:project ../src/Barnabas.Client/Barnabas.Client.csproj

// Reads a topic as a member of a group until Ctrl+C. Positions are committed by themselves, every five seconds and at the end.
//     dotnet run samples/SimpleConsumer.cs [localhost:9092] [test] [test-group]

using Barnabas.Client.Consuming;

string servers = args.ElementAtOrDefault(0) ?? "localhost:9092";
string topic = args.ElementAtOrDefault(1) ?? "test";
string group = args.ElementAtOrDefault(2) ?? "test-group";

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, press) =>
{
    press.Cancel = true;
    stop.Cancel();
};

await using var consumer = new KafkaConsumer<string?, string>(new() { BootstrapServers = servers, GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest });
consumer.Subscribe([topic]);
while (!stop.IsCancellationRequested)
{
    foreach (var record in await consumer.PollAsync(TimeSpan.FromMilliseconds(100)))
    {
        Console.WriteLine($"{record.TopicPartition}@{record.Offset}: {record.Key} = {record.Value}");
    }
}

// Commits the last records too, and leaves the group. After an exception, the disposal leaves them for the next run.
await consumer.CloseAsync(TimeSpan.FromSeconds(30));
