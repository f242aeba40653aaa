using Microsoft.EntityFrameworkCore;

namespace Shop.Payments;

public sealed class PaymentsDb(DbContextOptions<PaymentsDb> options) : DbContext(options)
{
    public DbSet<Payment> Payments => Set<Payment>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaOutbox().AddKafkaInbox();
}

public sealed record Payment(Guid Id, Guid OrderId, decimal Amount, bool IsApproved);
