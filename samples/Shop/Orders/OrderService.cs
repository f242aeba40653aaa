using Barnabas.Client.Outbox;
using Microsoft.EntityFrameworkCore;

namespace Shop.Orders;

/// <summary>Takes orders over HTTP, announces them, and follows their payments.</summary>
public static class OrderService
{
    public static void AddOrders(this IHostApplicationBuilder builder)
    {
        builder.Services.AddDbContext<OrdersDb>(options => options.UseSqlite(builder.Configuration.GetConnectionString("orders")));
        builder.Services.AddKafkaOutboxRelay<OrdersDb>();
        builder.Services.AddHealthChecks().AddKafkaOutbox<OrdersDb>("orders-outbox");

        // Setting a status twice does no harm, so duplicates need no care here.
        builder.Services.AddKafkaConsumerService<string, ShopEvent>(
                new() { Topics = [Topics.Payments], Retries = 5, DeadLetters = true },
                options => options.InGroup("orders"))
            .Handle<PaymentReceived>((record, services, cancellation) => SetStatusAsync(services, record.Value.OrderId, OrderStatus.Paid, cancellation))
            .Handle<PaymentDeclined>((record, services, cancellation) => SetStatusAsync(services, record.Value.OrderId, OrderStatus.Declined, cancellation));
    }

    public static void MapOrders(this IEndpointRouteBuilder app)
    {
        app.MapPost("/orders", PlaceAsync);
        app.MapGet("/orders", (OrdersDb db) => db.Orders.AsNoTracking().OrderBy(order => order.Id).ToListAsync());
    }

    private static async Task<IResult> PlaceAsync(NewOrder request, OrdersDb db, KafkaOutbox<string, ShopEvent> outbox)
    {
        if (request is not { Customer.Length: > 0, Item.Length: > 0, Amount: > 0 })
        {
            return Results.BadRequest("An order needs a customer, an item and a positive amount.");
        }

        // The order and its event are saved in one transaction. This works even while Kafka is down.
        var order = new Order(Guid.CreateVersion7(), request.Customer, request.Item, request.Amount, OrderStatus.Placed);
        db.Orders.Add(order);
        await outbox.AddAsync(db, new(Topics.Orders, order.Customer, new OrderPlaced(order.Id, order.Item, order.Amount)));
        await db.SaveChangesAsync();
        return Results.Accepted("/orders", order);
    }

    private static Task SetStatusAsync(IServiceProvider services, Guid id, OrderStatus status, CancellationToken cancellation) =>
        services.GetRequiredService<OrdersDb>().Orders
            .Where(order => order.Id == id)
            .ExecuteUpdateAsync(set => set.SetProperty(order => order.Status, status), cancellation);

    private sealed record NewOrder(string Customer, string Item, decimal Amount);
}
