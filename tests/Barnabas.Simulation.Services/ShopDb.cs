using Microsoft.EntityFrameworkCore;

namespace Barnabas.Simulation.Services;

internal sealed class ShopDb(string directory) : DbContext
{
    protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
        optionsBuilder.UseSqlite($"Data Source={Path.Combine(directory, "shop.db")};Pooling=False");

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaOutbox();
}
