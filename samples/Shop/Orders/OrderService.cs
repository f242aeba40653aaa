using Barnabas.Client.Outbox;
using Microsoft.EntityFrameworkCore;

namespace Shop.Orders;

/// <summary>Takes orders over HTTP, announces them, and follows their payments.</summary>
public static class OrderService
{
    public static void AddOrders(this IHostApplicationBuilder builder)
    {
        var team = Team.Of(builder);
        builder.AddDatabase<OrdersDb>("orders");
        builder.Services.AddKafkaConsumerService<string, ShopEvent>(
                new() { Topics = [team.Name(Topics.Payments)], Retries = 5, DeadLetters = true },
                options => options.InGroup(team.Name("orders")))
            .TypesByHeader(Topics.TypeHeader)
            .UseInbox(typeof(OrdersDb))
            .Handle<PaymentReceived>((record, services, cancellation) => BookAsync(services, record.Value, OrderStatus.Paid, record.Value.Amount, cancellation))
            .Handle<PaymentDeclined>((record, services, cancellation) => BookAsync(services, record.Value, OrderStatus.Declined, 0, cancellation));
    }

    public static void MapOrders(this IEndpointRouteBuilder app)
    {
        app.MapPost("/orders", PlaceAsync);
        app.MapGet("/orders", (OrdersDb db) => db.Orders.AsNoTracking().OrderBy(order => order.Id).ToListAsync());
    }

    private static async Task<IResult> PlaceAsync(NewOrder request, OrdersDb db, KafkaOutbox<string, ShopEvent> outbox, Team team)
    {
        if (request is not { Customer.Length: > 0, Item.Length: > 0, Amount: > 0 })
        {
            return Results.BadRequest("An order needs a customer, an item and a positive amount.");
        }

        // The order and its event are saved in one transaction. This works even while Kafka is down.
        var order = new Order(Guid.CreateVersion7(), request.Customer, request.Item, request.Amount, OrderStatus.Placed);
        db.Orders.Add(order);
        await outbox.AddAsync(db, new OrderPlaced(order.Id, order.Item, order.Amount).To(team.Name(Topics.Orders), order.Customer));
        await db.SaveChangesAsync();
        return Results.Accepted("/orders", order);
    }

    /// <summary>Adding an amount twice would be wrong, and the inbox prevents that.</summary>
    private static Task BookAsync(IServiceProvider services, ShopEvent payment, OrderStatus status, decimal amount, CancellationToken cancellation) =>
        services.GetRequiredService<OrdersDb>().Orders
            .Where(order => order.Id == payment.OrderId)
            .ExecuteUpdateAsync(
                set => set.SetProperty(order => order.Status, status).SetProperty(order => order.Paid, order => order.Paid + amount), cancellation);

    private sealed record NewOrder(string Customer, string Item, decimal Amount);
}
