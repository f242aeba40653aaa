using System.Text.Json.Serialization;
using Microsoft.EntityFrameworkCore;

namespace Shop.Orders;

public sealed class OrdersDb(DbContextOptions<OrdersDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaOutbox().AddKafkaInbox();
}

public sealed record Order(Guid Id, string Customer, string Item, decimal Amount, OrderStatus Status, decimal Paid = 0);

[JsonConverter(typeof(JsonStringEnumConverter<OrderStatus>))]
public enum OrderStatus
{
    Placed,
    Paid,
    Declined,
}
