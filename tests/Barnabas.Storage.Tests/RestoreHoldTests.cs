using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class RestoreHoldTests
{
    [Fact]
    public void A_restore_lets_producers_retry_and_acknowledges_what_they_have_already_written()
    {
        using var fixture = new LogFixture();
        fixture.Add();
        fixture.Append(Batch.Of(producerId: 7, epoch: 0, sequence: 0));
        fixture.Log.UpdateConfig(fixture.Config with { MirrorId = 1, IsHeldByRestore = true });

        AppendResult repeated = fixture.Append(Batch.Of(producerId: 7, epoch: 0, sequence: 0));

        Assert.Equal((ErrorCode.None, 1L), (repeated.ErrorCode, repeated.BaseOffset));
        byte[][] later = [Batch.Of(), Batch.Of(producerId: 7, epoch: 0, sequence: 1), Batch.Of(producerId: 7, epoch: 0, sequence: 5)];
        foreach (byte[] batch in later)
        {
            AppendResult refused = fixture.Append(batch);
            Assert.Equal(ErrorCode.NotEnoughReplicas, refused.ErrorCode);
            Assert.Contains("barnabas undo topic", refused.ErrorMessage);
        }

        Assert.Equal(2, fixture.Log.LogEndOffset);
    }
}
