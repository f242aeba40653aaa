using Barnabas.Broker.Membership;
using Barnabas.Broker.Tests.Background;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Membership;

public sealed class IsolationWatchTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Clients_are_sent_away_for_a_while_if_others_could_lead(bool mayBeReplaced)
    {
        var time = new FakeTimeProvider();
        int signs = 0, disconnections = 0;
        await using var tasks = TestTasks.On(time);
        new IsolationWatch(() => signs, () => mayBeReplaced, () => disconnections++, 9000, NullLogger.Instance).Start(tasks);

        for (int outage = 0; outage < 2; outage++)
        {
            signs++;
            Assert.False(DisconnectsWithin(seconds: 6));
            signs++;
            Assert.False(DisconnectsWithin(seconds: 6));
            Assert.Equal(mayBeReplaced, DisconnectsWithin(seconds: 3));
            Assert.Equal(mayBeReplaced, DisconnectsWithin(seconds: 10));
            Assert.False(DisconnectsWithin(seconds: 100));
        }

        bool DisconnectsWithin(int seconds)
        {
            disconnections = 0;
            time.Advance(TimeSpan.FromSeconds(seconds));
            return disconnections > 0;
        }
    }
}
