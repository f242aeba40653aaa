using System.Text.RegularExpressions;
using Barnabas.ZooKeeper.Tests;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Differential;

public sealed partial class ApacheShellTests : ProcessLab
{
    private const string Script = """
        ls /
        ls -s /
        create /a "two words"
        create /a again
        create /a/b {"json":"ü"}
        create /a/b/c
        create -s /a/n- 'x y'
        create -es /a/e
        create /a/e0000000002/child
        create -c /box
        create -c -e /box
        create -t x /ttl
        create /no/parent
        get /a
        get -s /a/b
        get /a/b/c
        get a
        get /a/
        get /a//b
        get /a/../b
        get
        ls -R /
        ls /a true
        stat -w /a/b
        stat /none
        set -v 5 /a x
        set -s -v 0 /a x
        set /a/b y
        set /a -- -1
        getAllChildrenNumber /a
        getEphemerals /a
        whoami
        sync /
        addauth digest ann:secret
        create /own data auth::cdrwa,ip:10.0.0.0/8:r
        getAcl -s /own
        setAcl /own world:nobody:r
        setAcl -v 0 /own world:anyone:w
        get /own
        setAcl -R /a world:anyone:cdrw
        getAcl /a/b/c
        addWatch -m persistent /box
        set /box 1
        get -w /a
        removewatches /a -d
        removewatches /a -d
        listquota /a
        setquota -n 50 /a/b
        setquota -B 500 /a/b
        delquota -n /a/b
        get /zookeeper/quota/a/b/zookeeper_limits
        delquota /a/b
        ls -R /zookeeper
        config
        printwatches
        redo 0
        redo 999
        history
        help
        delete /a
        delete -v 3 /own
        deleteall /a
        ls /
        get /a

        """;

    [Fact]
    public async Task Our_shell_on_the_server_of_Apache_prints_what_the_shell_of_Apache_prints_on_ours()
    {
        (ServerFiles apache, ServerFiles ours) = (Configure(), Configure());
        SpawnApache(apache);
        await StartAsync(ours);
        var expected = await ApacheShellAsync([ours.Address], Script);
        await apache.ServesAsync();

        var actual = await ShellAsync([apache.Address], Script);

        // Apache's shell prints events on another thread, so their place among the other lines varies.
        Assert.Equal(Lines(expected.Out), Lines(actual.Out));
        Assert.Equal(Events().Matches(expected.Out).Select(fired => fired.Value), Events().Matches(actual.Out).Select(fired => fired.Value));
        Assert.Equal(expected.Error, actual.Error);
        Assert.Equal((1, 1), (expected.ExitCode, actual.ExitCode));

        static string Lines(string output) => Varying().Replace(Events().Replace(output, ""), "*");
    }

    [GeneratedRegex(@"\n(WATCHER::|WatchedEvent .*)\n")]
    private static partial Regex Events();

    [GeneratedRegex(@"127\.0\.0\.1:\d+|\w{3} \w{3} \d\d \d\d:\d\d:\d\d \S+ \d{4}")]
    private static partial Regex Varying();
}
