using Barnabas.Client.Hosting.Consuming.Batches;

namespace Barnabas.Client.Hosting.Tests.Consuming.Batches;

public sealed class BatchSizerTests
{
    [Theory]
    [InlineData(0, 1, 300, 500)]
    [InlineData(0, 100, 300, 100)]
    [InlineData(0, 100, 2, 10)]
    [InlineData(0, 40_000, 60, 1)]
    [InlineData(20_000, 1, 300, 500)]
    public void Batches_grow_to_what_fits_and_none_outlasts_the_limit(int msPerBatch, int msPerRecord, int limitSeconds, int expected)
    {
        var sizer = new BatchSizer(500, TimeSpan.FromSeconds(limitSeconds));
        for (int i = 0; i < 20; i++)
        {
            TimeSpan elapsed = TimeSpan.FromMilliseconds(msPerBatch + (sizer.Size * msPerRecord));
            Assert.True(elapsed.TotalSeconds < limitSeconds);
            sizer.OnHandled(sizer.Size, elapsed);
        }

        Assert.Equal(expected, sizer.Size);
    }

    [Theory]
    [InlineData(1, 100, 10_000)]
    [InlineData(50, 100, 2000)]
    [InlineData(1, 4096, 1024)]
    [InlineData(1000, 100, 500)]
    [InlineData(1, 1_000_000, 500)]
    public void A_transaction_of_single_records_grows_further_while_it_stays_short_and_small(int microseconds, int bytes, int expected)
    {
        var sizer = new BatchSizer(500, TimeSpan.FromSeconds(60));
        for (int i = 0; i < 20; i++)
        {
            sizer.OnHandled(sizer.Size, TimeSpan.FromMicroseconds(sizer.Size * microseconds), (long)sizer.Size * bytes);
        }

        Assert.InRange(sizer.Size, expected - 1, expected);
    }

    [Fact]
    public void A_handler_that_slows_down_gets_smaller_batches_but_a_short_poll_changes_nothing()
    {
        var sizer = new BatchSizer(500, TimeSpan.FromMinutes(5));
        sizer.OnHandled(100, TimeSpan.FromMilliseconds(1));
        sizer.OnHandled(2, TimeSpan.FromSeconds(1));
        Assert.Equal(500, sizer.Size);

        sizer.OnHandled(500, TimeSpan.FromSeconds(500));
        Assert.Equal(10, sizer.Size);
    }
}
