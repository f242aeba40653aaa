#:project ../src/Barnabas.Client/Barnabas.Client.csproj

// Sends records, and looks back at none of them.
//     dotnet run samples/SimpleProducer.cs [localhost:9092] [test]

using Barnabas.Client.Producing;

string servers = args.ElementAtOrDefault(0) ?? "localhost:9092";
string topic = args.ElementAtOrDefault(1) ?? "test";

await using var producer = new KafkaProducer<string?, string>(new() { BootstrapServers = servers });
for (int i = 0; i < 10; i++)
{
    producer.Send(new(topic, null, $"testMessage {i}"));
}

// Disposal sends what is still in the buffer, and throws if a record has failed.
