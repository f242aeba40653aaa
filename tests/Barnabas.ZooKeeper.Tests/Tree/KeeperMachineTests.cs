using Barnabas.ZooKeeper.Tree;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Tree;

public sealed class KeeperMachineTests
{
    private static readonly Caller Client = new(7, [new("ip", "::1")]);

    private KeeperMachine _machine = KeeperMachine.Empty();

    public KeeperMachineTests() =>
        _machine.Apply(new(CommandKind.Open, Origin: 1) { Caller = Client, Data = new Session(1000, Client.SessionId, [1]).ToFrame() });

    [Fact]
    public void An_ephemeral_znode_that_is_logged_after_the_expiry_of_its_session_is_not_created()
    {
        _machine.Apply(new(CommandKind.Expire) { Caller = Client });

        Assert.Equal(KeeperError.SessionExpired, Write(Operation.Create("/e", mode: CreateMode.Ephemeral)).Error);
        Assert.Null(_machine.Tree["/e"]);
    }

    [Fact]
    public void A_snapshot_keeps_the_owners_of_ephemeral_znodes_and_the_next_sequence_number()
    {
        Write(Operation.Create("/n", mode: CreateMode.EphemeralSequential));
        Write(Operation.Delete(Write(Operation.Create("/n", mode: CreateMode.EphemeralSequential)).Path));

        _machine = KeeperMachine.Restore(_machine.Snapshot());

        Assert.Equal("/n0000000002", Write(Operation.Create("/n", mode: CreateMode.PersistentSequential)).Path);
        _machine.Apply(new(CommandKind.Expire) { Caller = Client });
        Assert.Equal(["n0000000002", "zookeeper"], _machine.Tree["/"]!.Children.ToArray());
    }

    [Fact]
    public void A_failed_multi_leaves_neither_a_sequence_number_nor_an_ephemeral_znode_behind()
    {
        Stat before = _machine.Tree["/"]!.Stat;

        Assert.Equal(KeeperError.NoNode, Write(Operation.Multi(Operation.Create("/n", mode: CreateMode.EphemeralSequential), Operation.Delete("/none"))).Error);

        Assert.Equal(before, _machine.Tree["/"]!.Stat);
        Assert.Empty(_machine.Tree.Ephemerals);
        Assert.Equal("/n0000000000", Write(Operation.Create("/n", mode: CreateMode.PersistentSequential)).Path);
    }

    [Fact]
    public void Zxids_count_on_beyond_32_bits()
    {
        _machine.Tree.Zxid = uint.MaxValue;

        Assert.Equal(1L << 32, Write(Operation.Create("/a")).Stat.Czxid);
    }

    [Fact]
    public void A_version_that_has_wrapped_around_skips_the_one_that_matches_all()
    {
        _machine.Tree.Replace("/", _machine.Tree["/"]! with { Version = -2, Aversion = -2 });

        Assert.Equal(0, Write(Operation.SetData("/", [], -2)).Stat.Version);
        Assert.Equal(0, Write(Operation.SetAcl("/", Acl.Open, -2)).Stat.Aversion);
    }

    [Fact]
    public void A_check_outside_a_multi_changes_no_znode_and_the_next_write_follows_it()
    {
        Stat created = Write(Operation.Create("/a")).Stat;

        Assert.Equal(KeeperError.BadVersion, Write(Operation.Check("/a", 5)).Error);
        Assert.Equal(KeeperError.Ok, Write(Operation.Check("/a", 0)).Error);

        Assert.Equal(created, _machine.Tree["/a"]!.Stat);
        Assert.Equal(1, Write(Operation.SetData("/a", [], 0)).Stat.Version);
    }

    [Fact]
    public void A_reader_of_an_acl_sees_password_hashes_only_if_it_may_change_the_acl()
    {
        Identity ann = new("digest", "ann:hash");
        Write(Operation.Create("/a", acls: [new(Permissions.Admin, ann), .. Acl.WorldReadable]));

        Assert.Equal("ann:x", Reads.Answer(_machine.Tree, Client, Operation.GetAcl("/a")).Acls[0].Identity.Id);
        Assert.Equal("ann:hash", Reads.Answer(_machine.Tree, new(8, [ann]), Operation.GetAcl("/a")).Acls[0].Identity.Id);
    }

    [Fact]
    public void An_empty_or_malformed_acl_is_refused_and_a_repeated_entry_is_stored_once()
    {
        Assert.Equal(KeeperError.InvalidAcl, Write(Operation.Create("/a", acls: [])).Error);
        Assert.Equal(KeeperError.InvalidAcl, Write(Operation.Create("/a", acls: [new(Permissions.All, new("digest", ""))])).Error);

        Write(Operation.Create("/a", acls: [.. Acl.WorldReadable, .. Acl.WorldReadable]));

        Assert.Equal(Acl.WorldReadable, _machine.Tree["/a"]!.Acls);
    }

    [Theory]
    [InlineData("::1", true)]
    [InlineData("::/64", true)]
    [InlineData("::2", false)]
    [InlineData("127.0.0.0/8", false)]
    public void Only_a_client_that_the_acl_names_sees_the_stat_and_the_acl(string network, bool isNamed)
    {
        Assert.True(Write(Operation.Create("/a", acls: [new(Permissions.Read, new("ip", network))])).IsOk);

        Assert.All(
            [Operation.Exists("/a"), Operation.GetAcl("/a")],
            read => Assert.Equal(isNamed ? KeeperError.Ok : KeeperError.NoAuth, Reads.Answer(_machine.Tree, Client, read).Error));
    }

    private Reply Write(Operation write) => _machine.Apply(new(CommandKind.Request, Origin: 1) { Caller = Client, Operation = write }).Reply;
}
