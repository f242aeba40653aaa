using Microsoft.EntityFrameworkCore;

namespace Shop;

public static class Databases
{
    /// <summary>A connection string with a host means PostgreSQL, and any other SQLite.</summary>
    public static void AddDatabase<TContext>(this IHostApplicationBuilder builder, string name)
        where TContext : DbContext
    {
        string connection = builder.Configuration.GetConnectionString(name)!;
        builder.Services.AddDbContext<TContext>(options =>
        {
            if (connection.Contains("Host=", StringComparison.OrdinalIgnoreCase))
            {
                options.UseNpgsql(connection);
            }
            else
            {
                options.UseSqlite(connection);
            }
        });
        builder.Services.AddKafkaOutboxRelay<TContext>();
        builder.Services.AddHealthChecks().AddKafkaOutbox<TContext>($"{name}-outbox");
    }
}
