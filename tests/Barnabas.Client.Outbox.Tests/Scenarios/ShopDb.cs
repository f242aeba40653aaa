using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Tests.Scenarios;

public interface IShopDb
{
    DbSet<Order> Orders { get; }
}

public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options), IShopDb
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Order>().Property(static order => order.Version).IsConcurrencyToken();
        modelBuilder.AddKafkaOutbox().AddKafkaInbox();
    }
}

public sealed class Order
{
    public required string Id { get; init; }

    public int Version { get; set; }
}
