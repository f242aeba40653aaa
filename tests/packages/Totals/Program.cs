var builder = WebApplication.CreateBuilder(args);
string instance = builder.Configuration["Instance"] ?? Guid.NewGuid().ToString();
builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
builder.Services.AddKafkaTopics(
    new NewTopic("payments", Partitions: 6),
    new NewTopic("totals", Partitions: 6) { Configs = [new("cleanup.policy", "compact")] });
builder.Services.AddKafkaTable<string, Total>(
    "totals",
    options => options with { ValueDeserializer = Deserializers.Json<Total>() },
    new KafkaTableOptions { ValueSerializer = Serializers.Json<Total>() });
builder.Services.AddKafkaProducer<string, string>(options => options with { TransactionalId = $"totals-{instance}" }, serviceKey: "totals");
builder.Services
    .AddKafkaConsumerService<string, Payment>(
        new() { Topics = ["payments"], TransactionalProducer = services => services.GetRequiredKeyedService<IKafkaProducer<string, string>>("totals") },
        options => options with
        {
            GroupId = "totals",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            ValueDeserializer = Deserializers.Json<Payment>(),
        })
    .Handle<AddPayment>();

var app = builder.Build();
app.MapGet("/totals/{merchant}", (string merchant, KafkaTable<string, Total> totals) => totals.GetValueOrDefault(merchant, new Total(0, 0)));
app.Run();

sealed record Payment(long Cents);

sealed record Total(long Count, long Cents);

sealed class AddPayment(KafkaTable<string, Total> totals) : ISingleRecordHandler<string, Payment>
{
    public Task HandleAsync(ConsumerRecord<string, Payment> record, CancellationToken cancellation)
    {
        Total before = totals.GetValueOrDefault(record.Key, new Total(0, 0));
        totals.Set(record.Key, new Total(before.Count + 1, before.Cents + record.Value.Cents));
        return Task.CompletedTask;
    }
}
