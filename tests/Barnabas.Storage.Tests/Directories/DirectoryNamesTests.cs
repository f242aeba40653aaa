using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Storage.Tests.Support;
using static Barnabas.Storage.Tests.Support.WindowsFixture;

namespace Barnabas.Storage.Tests.Directories;

public sealed class DirectoryNamesTests : IDisposable
{
    private readonly WindowsFixture _windows = new();

    public void Dispose() => _windows.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Name_that_differs_only_in_case_is_refused_and_harms_nothing(bool hasIds)
    {
        _windows.Create("Orders", hasIds ? FirstId : Guid.Empty, "upper");
        for (int start = 0; start < 2; start++)
        {
            var refusal = Assert.Throws<IOException>(() => _windows.Create("orders", hasIds ? SecondId : Guid.Empty));

            Assert.Contains("ignores case, so it would share the directory Orders-0", refusal.Message);
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, _windows.Manager.Delete(new("orders", 0)));
            Assert.Equal(["upper0"], ValuesOf(_windows.Manager.Get(new("Orders", 0))!));
            Assert.True(_windows.IsOnline);
            _windows.Crash();
        }
    }

    [Fact]
    public void Names_that_differ_in_case_are_two_logs_if_the_file_system_tells_them_apart()
    {
        using var manager = LogManager.Open(new LogManagerOptions
        {
            LogDirectories = [A],
            Context = new StorageContext(_windows.Clock, new Random(1)) { Disk = new PowerCutDisk(_windows.Clock) },
        });
        string[] topics = ["Orders", "orders", "aux.events"];
        PartitionLog[] logs = [.. topics.Select(topic => manager.GetOrCreate(new(topic, 0), Guid.NewGuid(), LogConfig.Default))];
        Array.ForEach(logs, static log => log.Add(Batch.Of(prefix: log.TopicPartition.Topic)));

        Assert.Equal((false, true), (manager.IgnoresCase, _windows.Manager.IgnoresCase));
        Assert.Equal(["Orders0", "orders0", "aux.events0"], logs.SelectMany(ValuesOf));
    }

    [Fact]
    public void Log_with_another_topic_id_is_not_opened()
    {
        _windows.Create("orders", FirstId);
        string copied = Path.Combine(A, "bills-0");
        _windows.Disk.CreateDirectory(copied);
        PartitionMetadataFile.Write(_windows.Disk, copied, FirstId);

        Assert.Contains("belongs to the topic with id", Assert.Throws<IOException>(() => _windows.Create("orders", SecondId)).Message);
        Assert.Contains("belongs to the topic with id", Assert.Throws<IOException>(() => _windows.Create("bills", SecondId)).Message);
        Assert.Equal([PartitionMetadataFile.FileName], _windows.Disk.Files(copied));
    }

    [Fact]
    public void Log_does_not_move_into_the_directory_of_another_topic()
    {
        LogManager manager = _windows.Manager;
        PartitionLog upper = _windows.Create("Orders", FirstId, "upper");
        PartitionLog copy = manager.Moving.Begin(upper, manager.Directories[1]);
        PartitionLog lower = manager.GetOrCreate(new("orders", 0), SecondId, LogConfig.Default, manager.Directories[1]);

        Assert.Contains("ignores case", Assert.Throws<IOException>(() => manager.Moving.TryFinish(upper, copy, static () => { })).Message);
        Assert.Contains("ignores case", Assert.Throws<IOException>(() => manager.Moving.Begin(lower, manager.Directories[0])).Message);

        Assert.True(_windows.IsOnline);
        Assert.Equal(["upper0"], ValuesOf(manager.Get(new("Orders", 0))!));
    }

    [Theory]
    [InlineData("aux.events")]
    [InlineData("NUL.")]
    [InlineData("Com1.a.b")]
    [InlineData("__CLUSTER_METADATA")]
    public void Reserved_name_is_refused(string topic)
    {
        Assert.Contains("Use another topic name", Assert.Throws<IOException>(() => _windows.Create(topic, FirstId)).Message);
        Assert.Empty(_windows.Disk.Directories(A));
    }

    [Fact]
    public void Names_that_only_look_dangerous_work()
    {
        string[] topics = ["con", "aux-1.events", "com10.a", "events.aux", "orders", "orders.", "..."];
        Array.ForEach(topics, topic => _windows.Create(topic, Guid.NewGuid(), "t" + topic));
        _windows.Crash();

        Assert.All(topics, topic => Assert.Equal([$"t{topic}0"], ValuesOf(_windows.Manager.Get(new(topic, 0))!)));
        Assert.All(topics, topic => Assert.Equal(ErrorCode.None, _windows.Manager.Delete(new(topic, 0))));
    }
}
