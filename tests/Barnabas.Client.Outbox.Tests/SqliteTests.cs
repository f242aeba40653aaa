using Barnabas.Client.Outbox.Tests.Scenarios;
using Barnabas.Testing;
using Microsoft.EntityFrameworkCore;

namespace Barnabas.Client.Outbox.Tests;

public sealed class SqliteTests : DatabaseScenarios
{
    private readonly SqliteFile _file = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _file.Dispose();
    }

    protected override void UseDatabase(DbContextOptionsBuilder options) => _file.Use(options);

    protected override async Task StartClusterAsync(KafkaClusterOptions options)
    {
        if (OtherBrokers.Address is not { } address)
        {
            await base.StartClusterAsync(options);
            return;
        }

        Kafka = KafkaCluster.Attach(address);
        (await Kafka.Admin.DeleteTopicsAsync([.. (await Kafka.Admin.ListTopicsAsync()).Select(static topic => topic.Name)])).EnsureSuccess();
        await Kafka.CreateTopicAsync("orders");
    }
}
