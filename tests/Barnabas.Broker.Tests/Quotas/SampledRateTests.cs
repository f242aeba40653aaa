using Barnabas.Broker.Quotas;

namespace Barnabas.Broker.Tests.Quotas;

public sealed class SampledRateTests
{
    private readonly SampledRate _rate = new(samples: 11, sampleMs: 1000);

    [Fact]
    public void Nothing_has_been_copied_yet() => Assert.Equal(0, _rate.WaitMs(0, 5_000_000));

    [Fact]
    public void Limit_is_an_average_of_ten_seconds()
    {
        _rate.Record(1000, 0);
        Assert.Equal(0, _rate.WaitMs(100, 0));
        _rate.Record(1, 0);
        Assert.Equal(11_000, _rate.WaitMs(100, 0));
        Assert.Equal(0, _rate.WaitMs(101, 0));
        Assert.Equal(0, _rate.WaitMs(100, 11_000));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    [InlineData(3_000)]
    public void Copying_whenever_there_is_no_rest_keeps_to_the_limit(int chunk)
    {
        const long Limit = 700;
        long copied = 0;
        for (long now = 0; now < 600_000; now += 10)
        {
            if (_rate.WaitMs(Limit, now) == 0)
            {
                _rate.Record(chunk, now);
                copied += chunk;
            }
        }

        Assert.InRange(copied, chunk == 1 ? 60_000 : Limit * 500, Limit * 610 + (60 * chunk));
    }
}
