using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Znodes;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.Wire;
using Barnabas.ZooKeeper.Sessions;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Membership;

/// <summary>
/// Prepares a broker in ZooKeeper mode before it opens any log: creates or reads the cluster id, generates a broker id if there is none, and writes both to the
/// log directories. Used once.
/// </summary>
internal sealed class Enrollment(BrokerOptions options)
{
    private readonly BrokerConfiguration _configuration = options.Configuration;
    private readonly Random _random = new(~options.Seed);

    /// <exception cref="BrokerStartException">ZooKeeper cannot be reached, or does not match the log directories.</exception>
    public async Task<PreparedNode> RunAsync(CancellationToken cancellation)
    {
        try
        {
            ZooKeeperDirectories directories = ReadDirectories(isTrial: false);
            ConnectString address = ZooKeeperSession.AddressOf(_configuration);
            if (address.Chroot.Length > 0 && directories.ClusterId is null)
            {
                await InSessionAsync(address with { Chroot = "" }, session => EnsureAsync(session, address.Chroot), cancellation).ConfigureAwait(false);
            }

            BrokerIdentity identity = await InSessionAsync(address, session => IdentifyAsync(session, directories), cancellation).ConfigureAwait(false);
            return new(identity, directories.Mark(identity, _random), [], [.. _configuration.QuorumVoters.Select(static voter => voter.Id)]);
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw new BrokerStartException(failure.Message, failure);
        }
    }

    /// <summary>Judges the log directories as a start does, without asking ZooKeeper or changing them.</summary>
    /// <exception cref="BrokerStartException">The broker must not start with these directories.</exception>
    public void Check()
    {
        try
        {
            ReadDirectories(isTrial: true);
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw new BrokerStartException(failure.Message, failure);
        }
    }

    private static bool IsOfDisk(Exception failure) => failure is IOException or InvalidDataException or UnauthorizedAccessException;

    private ZooKeeperDirectories ReadDirectories(bool isTrial)
    {
        var directories = new ZooKeeperDirectories(_configuration, options.Disk, options.Logging.CreateLogger<Enrollment>(), isTrial);
        if (directories.BrokerId is null && _configuration.ZooKeeper.HighestReservedId is null)
        {
            throw new BrokerStartException("Set broker.id, or set broker.id.generation.enable to true.");
        }

        return directories;
    }

    /// <summary>Checks first, because creating a znode needs permission on its parent even if the znode already exists.</summary>
    private static async Task<Reply> EnsureAsync(ZooKeeperSession session, string path, byte[]? data = null)
    {
        Reply found = await session.RequireAsync(Operation.GetData(path), KeeperError.NoNode).ConfigureAwait(false);
        if (found.IsOk || KafkaPaths.ParentOf(path) is not { } parent)
        {
            return found;
        }

        await EnsureAsync(session, parent).ConfigureAwait(false);
        await session.RequireAsync(session.Create(path, data), KeeperError.NodeExists).ConfigureAwait(false);
        return await session.RequireAsync(Operation.GetData(path)).ConfigureAwait(false);
    }

    private static string ReadClusterId(Reply reply)
    {
        try
        {
            return ClusterZnodes.ReadId(reply.Data ?? []);
        }
        catch (Exception failure) when (ZnodeJson.IsMalformed(failure))
        {
            throw new BrokerStartException($"{KafkaPaths.ClusterId} in ZooKeeper cannot be read: {failure.Message}", failure);
        }
    }

    private async Task<T> InSessionAsync<T>(ConnectString address, Func<ZooKeeperSession, Task<T>> work, CancellationToken cancellation)
    {
        long began = options.Time.GetTimestamp();
        var session = new ZooKeeperSession(options, address);
        await using (session.ConfigureAwait(false))
        {
            while (true)
            {
                try
                {
                    session.Open();
                    return await work(session).WaitAsync(cancellation).ConfigureAwait(false);
                }
                catch (ZooKeeperException failure) when (failure.IsDisconnection)
                {
                    if (options.Time.GetElapsedTime(began) >= _configuration.ZooKeeper.ConnectionTimeout)
                    {
                        throw new BrokerStartException($"{failure.Message.TrimEnd('.', ' ')}. Start ZooKeeper, or correct zookeeper.connect.", failure);
                    }
                }
            }
        }
    }

    private async Task<BrokerIdentity> IdentifyAsync(ZooKeeperSession session, ZooKeeperDirectories directories)
    {
        await session.RequireAsync(Operation.Sync()).ConfigureAwait(false);
        Reply stored = directories.ClusterId is null
            ? await EnsureAsync(session, KafkaPaths.ClusterId, ClusterZnodes.WriteId(options.ClusterId ?? KafkaUuid.ToText(KafkaUuid.Create(_random)))).ConfigureAwait(false)
            : await session.RequireAsync(Operation.GetData(KafkaPaths.ClusterId), KeeperError.NoNode).ConfigureAwait(false);
        string? clusterId = stored.IsOk ? ReadClusterId(stored) : null;
        if (clusterId is null || (directories.ClusterId ?? clusterId) != clusterId)
        {
            throw new BrokerStartException(
                $"log.dirs belong to cluster {directories.ClusterId}, but {_configuration.ZooKeeper.Connect} has {(clusterId is null ? "no cluster" : $"cluster {clusterId}")}. "
                + "Check the path in zookeeper.connect, and whether ZooKeeper has lost its data.");
        }

        foreach (string path in KafkaPaths.Permanent)
        {
            await EnsureAsync(session, path).ConfigureAwait(false);
        }

        return new(directories.BrokerId ?? await GenerateIdAsync(session).ConfigureAwait(false), clusterId);
    }

    private async Task<int> GenerateIdAsync(ZooKeeperSession session)
    {
        Reply counted = await session.RequireAsync(Operation.SetData(KafkaPaths.BrokerSequence, [])).ConfigureAwait(false);
        return _configuration.ZooKeeper.HighestReservedId!.Value + counted.Stat.Version;
    }
}
