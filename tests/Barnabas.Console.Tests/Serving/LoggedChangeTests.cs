using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;

namespace Barnabas.WebConsole.Tests.Serving;

public sealed class LoggedChangeTests
{
    [Fact]
    public async Task Changes_through_the_console_and_the_registry_are_logged_without_the_schema()
    {
        const string Author = "\"User:ANONYMOUS\" at 127.0.0.1";
        var log = new LogLines();
        await using var site = await Site.StartAsync(new KafkaClusterOptions { Logging = log });
        await site.Cluster.CreateTopicAsync("orders");

        await site.CallAsync("DELETE topic?topic=orders");
        using var registered = await site.Http.PostAsJsonAsync(
            $"{site.Url}/subjects/orders-value/versions", new { schema = """{"type":"fixed","name":"s3cret","size":1}""" });

        registered.EnsureSuccessStatusCode();
        Assert.Contains($"{Author} (console) called \"DELETE /api/topic\"", log.Texts);
        Assert.Contains("(client \"barnabas-console\") deleted topic \"orders\"", log.ToString());
        Assert.Contains($"{Author} (schema registry) stored keytype \"SCHEMA\", subject \"orders-value\", version 1, id 1", log.ToString());
        Assert.DoesNotContain("s3cret", log.ToString());
    }
}
