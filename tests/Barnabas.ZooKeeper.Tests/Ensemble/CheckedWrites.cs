using Barnabas.ZooKeeper.Wire;

namespace Barnabas.ZooKeeper.Tests.Ensemble;

/// <summary>The load of tests that disturb servers.</summary>
internal static class CheckedWrites
{
    /// <summary>Each write expects the version of the one before, so one that is lost, repeated, reordered or late is noticed.</summary>
    public static async Task RunAsync(TestSession session, string path, Action onAnswer, CancellationToken stop)
    {
        const int Burst = 8;
        await session.DoAsync(Operation.Create(path));
        for (int version = 0; !stop.IsCancellationRequested;)
        {
            Reply[] replies = await Task.WhenAll(Enumerable.Range(version, Burst).Select(expected => session.Client.SendAsync(Operation.SetData(path, [], expected))));
            Assert.All(replies.TakeWhile(reply => reply.Error != KeeperError.ConnectionLoss), reply => Assert.Equal(KeeperError.Ok, reply.Error));
            int found = (await session.DoAsync(Operation.Exists(path))).Stat.Version;
            Assert.InRange(found, version + Array.FindLastIndex(replies, reply => reply.IsOk) + 1, version + Burst);
            replies.Where(reply => reply.IsOk).ToList().ForEach(_ => onAnswer());
            version = found;
        }
    }
}
