using Barnabas.Client.Tables.Writing;

namespace Barnabas.Client.Tests.Tables.Writing;

public sealed class OpenWritesTests
{
    private readonly OpenWrites<string, int> _writes = new();

    [Fact]
    public void Writes_last_for_the_transaction_and_reads_for_one_call()
    {
        _writes.Enter(1);
        _writes.OnRead("a");
        _writes.Add(Writes.Of("a", 1, offset: 4, owner: 3));
        _writes.Enter(1);
        Assert.True(_writes.HasRead("a"));

        _writes.Enter(2);
        _writes.Add(Writes.Of("a", 2, offset: 6));
        Assert.Equal((false, 2, 3), (_writes.HasRead("a"), _writes.Find("a")!.Row.Value, _writes.Find("a")!.Row.Owner));
        Assert.Equal((true, false), (_writes.HasSent(0, 4), _writes.HasSent(0, 5)));

        _writes.Clear();
        Assert.Empty(_writes.All);
        Assert.False(_writes.HasSent(0, 4));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Another_commit_outdates_only_what_was_read(bool hasEnumerated)
    {
        var other = new OpenWrites<string, int>();
        other.Add(Writes.Of("both", 1));
        other.Add(Writes.Of("theirs", 1));
        _writes.OnRead("both");
        _writes.OnRead("ours");
        if (hasEnumerated)
        {
            _writes.OnReadAll();
        }

        _writes.OnCommitOf(other);

        Assert.Equal((true, false, hasEnumerated), (_writes.IsOutdated("both"), _writes.IsOutdated("ours"), _writes.IsOutdated("theirs")));
    }

    [Fact]
    public void A_key_of_bytes_is_remembered_by_its_content()
    {
        var writes = new OpenWrites<ReadOnlyMemory<byte>, int>();
        byte[] buffer = [1];
        writes.OnRead(buffer);
        buffer[0] = 2;

        Assert.Equal((true, false), (writes.HasRead(new byte[] { 1 }), writes.HasRead(buffer)));
    }
}
