using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gantry.Worker.Dns;

/// <summary>
/// Receives and sends up to sixteen IPv4 datagrams with one system call (recvmmsg(2), sendmmsg(2)): under load, the
/// calls cost more than finding the answers.
/// </summary>
internal sealed unsafe partial class UdpBatch : IDisposable
{
    public const int Size = 16;

    // Longer queries are cut, and then malformed: the usual ones have under 100 bytes.
    private const int PacketBytes = DnsReplyWriter.MaxUdpPayload;
    private const int AddressBytes = 16;
    private const int SlotBytes = (2 * PacketBytes) + AddressBytes;

    private const int DontWait = 0x40;
    private const int WaitForOne = 0x10000;
    private const int Interrupted = 4;

    // Pages that were never used take no memory, and most batches are of one packet.
    private readonly byte* _slots = (byte*)NativeMemory.AllocZeroed(Size, SlotBytes);
    private readonly NativeMessageHeader* _messages = (NativeMessageHeader*)
        NativeMemory.AllocZeroed(Size, (nuint)sizeof(NativeMessageHeader));
    private readonly IoVector* _vectors = (IoVector*)NativeMemory.AllocZeroed(Size, (nuint)sizeof(IoVector));
    private readonly int[] _queryBytes = new int[Size];
    private readonly int[] _replyBytes = new int[Size];

    public ReadOnlySpan<byte> GetQuery(int index) =>
        new(_slots + (index * SlotBytes) + AddressBytes, _queryBytes[index]);

    public Span<byte> GetReplyBuffer(int index) => new(GetReplyPointer(index), PacketBytes);

    /// <summary>Where the query came from.</summary>
    public IPEndPoint GetClient(int index)
    {
        // A sockaddr_in: two bytes of family, the port, the address.
        var address = new ReadOnlySpan<byte>(_slots + (index * SlotBytes), AddressBytes);
        return new IPEndPoint(new IPAddress(address.Slice(4, 4)), (address[2] << 8) | address[3]);
    }

    /// <param name="length">0 sends nothing.</param>
    public void SetReply(int index, int length) => _replyBytes[index] = length;

    /// <summary>Takes the packets that have arrived, after waiting for the first.</summary>
    /// <param name="socket">A blocking socket: no asynchronous method may ever have been called on it.</param>
    /// <returns>The number of packets received. They are stored from index 0.</returns>
    /// <exception cref="SocketException">The socket is broken.</exception>
    public int Receive(Socket socket)
    {
        for (var i = 0; i < Size; i++)
            SetMessageBuffer(i, i, _slots + (i * SlotBytes) + AddressBytes, PacketBytes);

        var count = ReceiveMessages(socket.SafeHandle, _messages, Size, WaitForOne, null);
        if (count < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            return error == Interrupted
                ? 0
                : throw new SocketException(
                    (int)SocketError.SocketError,
                    $"recvmmsg: {Marshal.GetPInvokeErrorMessage(error)}"
                );
        }

        for (var i = 0; i < count; i++)
            (_queryBytes[i], _replyBytes[i]) = ((int)_messages[i].Length, 0);
        return count;
    }

    /// <summary>Sends the replies to the first queries of the batch.</summary>
    public void Send(Socket socket, int queries)
    {
        var count = 0;
        for (var i = 0; i < queries; i++)
        {
            if (_replyBytes[i] > 0)
                SetMessageBuffer(count++, i, GetReplyPointer(i), _replyBytes[i]);
        }

        // Sending stops at a client that cannot be reached (container or bridge removed). This must not affect the
        // others.
        for (var sent = 0; sent < count; )
            sent += Math.Max(1, SendMessages(socket.SafeHandle, _messages + sent, (uint)(count - sent), DontWait));
    }

    public void Dispose()
    {
        NativeMemory.Free(_slots);
        NativeMemory.Free(_messages);
        NativeMemory.Free(_vectors);
    }

    private byte* GetReplyPointer(int index) => _slots + (index * SlotBytes) + AddressBytes + PacketBytes;

    private void SetMessageBuffer(int message, int slot, byte* packet, int bytes)
    {
        _vectors[message] = new IoVector((nint)packet, bytes);
        _messages[message] = new NativeMessageHeader
        {
            Address = (nint)(_slots + (slot * SlotBytes)),
            AddressLength = AddressBytes,
            Vectors = (nint)(_vectors + message),
            VectorCount = 1,
        };
    }

    [LibraryImport("libc", EntryPoint = "recvmmsg", SetLastError = true)]
    private static partial int ReceiveMessages(
        SafeHandle socket,
        NativeMessageHeader* messages,
        uint count,
        int flags,
        void* timeout
    );

    [LibraryImport("libc", EntryPoint = "sendmmsg")]
    private static partial int SendMessages(SafeHandle socket, NativeMessageHeader* messages, uint count, int flags);

    // struct iovec.
    private readonly record struct IoVector(nint Start, nint Length);

    // struct mmsghdr on 64-bit Linux, without the members that stay 0.
    [StructLayout(LayoutKind.Explicit, Size = 64)]
    private readonly struct NativeMessageHeader
    {
        [field: FieldOffset(0)]
        public nint Address { get; init; }

        [field: FieldOffset(8)]
        public uint AddressLength { get; init; }

        [field: FieldOffset(16)]
        public nint Vectors { get; init; }

        [field: FieldOffset(24)]
        public nint VectorCount { get; init; }

        [field: FieldOffset(56)]
        public uint Length { get; init; }
    }
}
