using Barnabas.Differential.Tests.Access;
using Barnabas.Differential.Tests.Comparing;
using Barnabas.Differential.Tests.Conversations;
using Barnabas.Differential.Tests.Scenarios;

namespace Barnabas.Interop.Tests.Differential;

/// <summary>
/// Plays the suites of the differential tests to Apache Kafka. With <c>BARNABAS_RECORD_APACHE=1</c> its answers become the recordings; in the storm they must equal
/// them. Each suite has a method of its own name, so that it can be recorded alone.
/// </summary>
public sealed class ApacheAnswersTests
{
    private static readonly bool s_records = Environment.GetEnvironmentVariable("BARNABAS_RECORD_APACHE") == "1";

    [Fact]
    public Task LatestSuite() => PlayAsync(new LatestSuite());

    [Fact]
    public Task OlderSuite() => PlayAsync(new OlderSuite());

    [Fact]
    public Task ControllerSuite() => PlayAsync(new ControllerSuite());

    [Fact]
    public Task ShareSuite() => PlayAsync(new ShareSuite());

    [Fact]
    public Task StreamsSuite() => PlayAsync(new StreamsSuite());

    [Fact]
    public Task SecuredSuite() => PlayAsync(new SecuredSuite());

    [Fact]
    public Task AccessMatrixSuite() => PlayAsync(new AccessMatrixSuite());

    [Fact]
    public Task ClassicSuite() => PlayAsync(new ClassicSuite());

    [Fact]
    public Task ConsumerSuite() => PlayAsync(new ConsumerSuite());

    [Fact]
    public Task ClassicRecordSuite() => PlayAsync(new ClassicRecordSuite { DumpLog = ApacheDumpLogTests.DumpAsync });

    private static async Task PlayAsync(Suite suite)
    {
        await using (suite)
        {
            Storm.Require(when: !s_records);
            ApacheKafka.Require(suite.ApacheVersion);
            Recording live = await suite.RecordAsync(new ApacheNode(suite.ApacheVersion));
            if (s_records)
            {
                live.Save();
                return;
            }

            Assert.All(live.Cases.Keys, name => Assert.Equal(suite.Recording.Cases[name].Text, live.Cases[name].Text));
        }
    }
}
