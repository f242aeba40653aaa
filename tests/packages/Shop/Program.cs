using System.Collections.Concurrent;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton<Bills>();
builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
builder.Services.AddKafkaProducer<string, string>();
builder.Services
    .AddKafkaConsumerService<string, string>(
        new() { Topics = ["orders"] },
        options => options with { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest })
    .Handle<OrderHandler>();

var app = builder.Build();
app.MapPost("/orders/{customer}", async (string customer, string goods, IKafkaProducer<string, string> producer) =>
{
    await producer.SendAsync(new("orders", customer, goods));
    return Results.Accepted();
});
app.MapGet("/bills", (Bills bills) => bills);
app.Run();

sealed class Bills : ConcurrentQueue<string>;

sealed class OrderHandler(Bills bills) : ISingleRecordHandler<string, string>
{
    public Task HandleAsync(ConsumerRecord<string, string> record, CancellationToken cancellation)
    {
        bills.Enqueue($"{record.Key} pays for a {record.Value}");
        return Task.CompletedTask;
    }
}
