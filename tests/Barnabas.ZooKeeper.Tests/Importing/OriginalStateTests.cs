using Barnabas.ZooKeeper.Importing;
using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Importing;

/// <summary>Apache ZooKeeper writes a snapshot while the tree changes. These begin at zxid 10 and already have some effects of later transactions.</summary>
public sealed class OriginalStateTests
{
    private const long Owner = 7;
    private const long OpenAcl = -1;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_end_of_a_session_changes_the_parent_of_an_ephemeral_znode_that_the_snapshot_missed(bool hasDigest)
    {
        OriginalState state = Snapshot(("/locks", OpenAcl, 1, 0));

        Replay(state, 11, OpCode.CloseSession, body => WithDigest(body.Texts(["/locks/a"]), hasDigest));

        Assert.Equal(11, state.ToMachine(0).Tree["/locks"]!.Pzxid);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_end_of_a_session_that_lists_no_paths_deletes_its_ephemeral_znodes(bool hasDigest)
    {
        OriginalState state = Snapshot(("/locks", OpenAcl, 1, 0), ("/locks/a", OpenAcl, 0, Owner));

        Replay(state, 11, OpCode.CloseSession, body => WithDigest(body, hasDigest));

        Znode parent = state.ToMachine(0).Tree["/locks"]!;
        Assert.Equal((0, 11L), (parent.Children.Count, parent.Pzxid));
    }

    [Fact]
    public void An_ephemeral_znode_without_its_session_is_deleted() => Assert.Null(Snapshot(("/e", OpenAcl, 0, Owner)).ToMachine(0).Tree["/e"]);

    [Fact]
    public void An_acl_that_is_newer_than_the_table_comes_from_its_transaction()
    {
        OriginalState state = Snapshot(("/a", 5, 0, 0));

        Replay(state, 11, OpCode.Create, body => Create(body, "/a", creations: 1));

        Assert.Equal(Acl.WorldReadable, state.ToMachine(0).Tree["/a"]!.Acls);
    }

    [Fact]
    public void Children_that_came_and_went_during_the_snapshot_count_once_for_their_parent()
    {
        OriginalState state = Snapshot(("/queue", OpenAcl, 2, 0), ("/queue/b", OpenAcl, 0, 0));

        Replay(state, 11, OpCode.Create, body => Create(body, "/queue/a", creations: 1));
        Replay(state, 12, OpCode.Create, body => Create(body, "/queue/b", creations: 2));
        Replay(state, 13, OpCode.Delete, body => body.Text("/queue/a"));

        Znode parent = state.ToMachine(0).Tree["/queue"]!;
        Assert.Equal((2, 13L, "b"), (parent.Creations, parent.Pzxid, Assert.Single(parent.Children)));
    }

    [Fact]
    public void The_deletion_of_a_znode_that_the_snapshot_missed_changes_its_parent()
    {
        OriginalState state = Snapshot(("/queue", OpenAcl, 1, 0));

        Replay(state, 11, OpCode.Delete, body => body.Text("/queue/a"));

        Assert.Equal(11, state.ToMachine(0).Tree["/queue"]!.Pzxid);
    }

    [Fact]
    public void A_gap_between_the_snapshot_and_the_log_is_refused() =>
        Assert.Contains("are missing", Assert.Throws<InvalidDataException>(() => Replay(Snapshot(), 12, OpCode.Delete, body => body.Text("/a"))).Message);

    private static OriginalState Snapshot(params (string Path, long Acl, int Creations, long Owner)[] nodes)
    {
        JuteWriter to = new JuteWriter().Int(0).Int(0);
        foreach ((string path, long acl, int creations, long owner) in nodes)
        {
            to.Text(path).Bytes([]).Long(acl).Long(1).Long(1).Long(0).Long(0).Int(0).Int(creations).Int(0).Long(owner).Long(2);
        }

        return OriginalState.Read(new(to.Text("/").Written), zxid: 10);
    }

    private static void Replay(OriginalState state, long zxid, OpCode code, Func<JuteWriter, JuteWriter> body) =>
        state.Replay(new(body(new JuteWriter().Long(Owner).Int(0).Long(zxid).Long(0).Int((int)code)).Written));

    private static JuteWriter Create(JuteWriter to, string path, int creations) =>
        to.Text(path).Bytes([]).List(Acl.WorldReadable, Acl.Write).Bool(false).Int(creations);

    private static JuteWriter WithDigest(JuteWriter to, bool hasDigest) => hasDigest ? to.Int(2).Long(0x1234_5678_9abc) : to;
}
