using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

// Arguments: the database's connection string, and the brokers' address.
HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning);
builder.Services.AddDbContext<RelayDb>(options => options.UseNpgsql(args[0]));
builder.Services.AddKafkaOutboxRelay<RelayDb>(new()
{
    LeaseTimeout = TimeSpan.FromSeconds(1),
    MaxBatchRecords = 10,
    Producer = options => options with { BootstrapServers = args[1] },
});
await builder.Build().RunAsync();

internal sealed class RelayDb(DbContextOptions<RelayDb> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddKafkaOutbox();
}
