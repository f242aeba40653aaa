using Barnabas.Client.Producing;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
builder.Services.AddKafkaProducer<string, string>(options => options with { ClientId = "shop" });

var app = builder.Build();
app.MapPost("/orders/{customer}", async (string customer, string goods, IKafkaProducer<string, string> producer) =>
{
    await producer.SendAsync(new("orders", customer, goods));
    return Results.Accepted();
});
app.Run();
