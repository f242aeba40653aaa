using System.Text;

namespace Barnabas.ZooKeeper.Wire;

/// <summary>Replies on the wire: the request's number, a zxid, an error, and a body if there was no error. Stateless.</summary>
internal static class ReplyCodec
{
    public static byte[] ToFrame(int xid, long zxid, Operation operation, Reply reply)
    {
        JuteWriter to = new JuteWriter().Int(xid).Long(zxid);
        // A multi that failed has its errors in the body.
        return (reply.IsOk || reply.Parts.Count > 0 ? Write(to.Int(0), operation, reply) : to.Int((int)reply.Error)).ToArray();
    }

    /// <summary>Roughly the size of the frame, without building it.</summary>
    public static long EstimateSize(Reply reply)
    {
        const int HeaderAndStat = 88;
        return HeaderAndStat + reply.Path.Length + (reply.Data?.Length ?? 0)
            + reply.Children.Sum(static name => sizeof(int) + (long)Encoding.UTF8.GetByteCount(name))
            + reply.Acls.Sum(static acl => (long)acl.Identity.Id.Length)
            + reply.Parts.Sum(EstimateSize);
    }

    /// <exception cref="InvalidDataException">The bytes are not the body of such a reply.</exception>
    public static Reply Read(OpCode code, JuteReader from) => code switch
    {
        OpCode.Create or OpCode.Sync => new() { Path = from.Text() },
        OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl => new() { Path = from.Text(), Stat = Stat.Read(from) },
        OpCode.Exists or OpCode.SetData or OpCode.SetAcl => new() { Stat = Stat.Read(from) },
        OpCode.GetData or OpCode.Reconfig => new() { Data = from.Bytes(), Stat = Stat.Read(from) },
        OpCode.GetAcl => new() { Acls = Acl.ReadList(from), Stat = Stat.Read(from) },
        OpCode.GetChildren or OpCode.GetEphemerals => new() { Children = [.. from.Texts().Order(StringComparer.Ordinal)] },
        OpCode.GetChildren2 => Read(OpCode.GetChildren, from) with { Stat = Stat.Read(from) },
        OpCode.GetAllChildrenNumber => new() { Count = from.Int() },
        OpCode.WhoAmI => new() { Identities = from.List(Identity.Read) },
        OpCode.Sasl => new() { Data = from.Bytes() },
        OpCode.Multi or OpCode.MultiRead => ReadParts(code, from),
        OpCode.Error => new((KeeperError)from.Int()),
        _ => Reply.Ok,
    };

    private static JuteWriter Write(JuteWriter to, Operation operation, Reply reply) => operation.Code switch
    {
        OpCode.Create or OpCode.Sync => to.Text(reply.Path),
        OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl => reply.Stat.Write(to.Text(reply.Path)),
        OpCode.Exists or OpCode.SetData or OpCode.SetAcl => reply.Stat.Write(to),
        OpCode.GetData => reply.Stat.Write(to.Bytes(reply.Data)),
        OpCode.GetAcl => reply.Stat.Write(to.List(reply.Acls, Acl.Write)),
        OpCode.GetChildren or OpCode.GetEphemerals => to.Texts(reply.Children),
        OpCode.GetChildren2 => reply.Stat.Write(to.Texts(reply.Children)),
        OpCode.GetAllChildrenNumber => to.Int(reply.Count),
        OpCode.WhoAmI => to.List(reply.Identities, Identity.Write),
        OpCode.Sasl => to.Bytes(reply.Data),
        OpCode.Multi or OpCode.MultiRead => WriteParts(to, operation, reply),
        OpCode.AddWatch => to.Int((int)KeeperError.Ok),
        _ => to,
    };

    private static JuteWriter WriteParts(JuteWriter to, Operation multi, Reply reply)
    {
        foreach ((Operation part, Reply result) in multi.Parts.Zip(reply.Parts))
        {
            if (reply.IsOk && result.IsOk)
            {
                Write(to.Int((int)(part.Code is OpCode.CreateContainer or OpCode.CreateTtl ? OpCode.Create2 : part.Code)).Bool(false).Int(0), part, result);
            }
            else
            {
                to.Int((int)OpCode.Error).Bool(false).Int((int)result.Error).Int((int)result.Error);
            }
        }

        return to.Int(-1).Bool(true).Int(-1);
    }

    private static Reply ReadParts(OpCode multi, JuteReader from)
    {
        List<Reply> parts = [];
        while (((OpCode)from.Int(), from.Bool(), from.Int()) is (var code, false, _))
        {
            parts.Add(code is OpCode.Multi or OpCode.MultiRead ? throw new InvalidDataException("A multi cannot be a part of another.") : Read(code, from));
        }

        return new(multi == OpCode.Multi && parts.Find(part => !part.IsOk) is { } failed ? failed.Error : KeeperError.Ok) { Parts = parts };
    }
}
