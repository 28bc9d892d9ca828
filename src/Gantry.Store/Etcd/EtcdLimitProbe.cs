using Etcdserverpb;
using Google.Protobuf;

namespace Gantry.Store.Etcd;

/// <summary>Finds out how large a commit may be. etcd does not report its limits, so this sends growing reads.</summary>
internal static class EtcdLimitProbe
{
    /// <summary>Fits etcd's defaults of 128 operations and 1.5 MiB, with room for the head, the keys and the events.</summary>
    public static readonly CommitSizeLimits DefaultLimits = new(Operations: 127, Bytes: 1 << 20);

    /// <summary>etcd accepts reads that are this much larger than its limit for writes.</summary>
    private const int ReadAllowanceBytes = 512 << 10;

    /// <param name="key">Any key that this client may read.</param>
    public static async Task<CommitSizeLimits> RunAsync(EtcdConnection connection, ByteString key, CancellationToken ct)
    {
        var limits = DefaultLimits;
        foreach (var operations in (int[])[1_024, 4_096])
        {
            if (!await IsAcceptedAsync(operations + 1, bytes: 0))
                break;
            limits = limits with { Operations = operations };
        }

        foreach (var bytes in (int[])[4 << 20, 16 << 20])
        {
            if (!await IsAcceptedAsync(operations: 1, bytes))
                break;
            limits = limits with { Bytes = (bytes - ReadAllowanceBytes) * 2L / 3 };
        }

        return limits;

        async Task<bool> IsAcceptedAsync(int operations, int bytes)
        {
            var read = new RequestOp
            {
                RequestRange = new RangeRequest { Key = key, CountOnly = true },
            };
            var padding = new Compare
            {
                Key = key,
                Target = Compare.Types.CompareTarget.Value,
                Value = UnsafeByteOperations.UnsafeWrap(new byte[bytes]),
            };
            try
            {
                await connection.SendAsync(
                    new TxnRequest { Compare = { padding }, Success = { Enumerable.Repeat(read, operations) } },
                    ct
                );
                return true;
            }
            catch (EtcdRequestException ex) when (ex.IsRefused)
            {
                return false;
            }
        }
    }
}
