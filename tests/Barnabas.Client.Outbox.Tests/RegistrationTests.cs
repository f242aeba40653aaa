using System.Diagnostics;
using Barnabas.Client.Outbox.Tables;
using Barnabas.Client.Outbox.Tests.Scenarios;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace Barnabas.Client.Outbox.Tests;

public sealed class RegistrationTests
{
    [Fact]
    public void Checks_of_two_outboxes_get_different_names()
    {
        using var services = new ServiceCollection().AddHealthChecks().AddKafkaOutbox<DbContext>().AddKafkaOutbox<ShopDb>()
            .Services.BuildServiceProvider();
        var checks = services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;
        Assert.Equal(["kafka-outbox", "kafka-outbox-ShopDb"], checks.Select(static check => check.Name));
    }

    [Fact]
    public async Task Statements_of_the_relay_have_a_parent_that_is_not_sampled()
    {
        Activity.Current = null;
        await using var services = new ServiceCollection().AddDbContext<ShopDb>().BuildServiceProvider();
        var database = new OutboxDatabase(services.GetRequiredService<IServiceScopeFactory>(), typeof(ShopDb));
        Assert.False(await database.RunAsync(static _ => Task.FromResult(Activity.Current?.Recorded)));
    }
}
