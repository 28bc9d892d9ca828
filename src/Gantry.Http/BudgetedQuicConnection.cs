using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Http;

/// <summary>Reports each request stream of a QUIC connection, before the server reads from it.</summary>
internal sealed class BudgetedQuicConnection(
    MultiplexedConnectionContext inner,
    Action<ConnectionContext> onRequestStream
) : MultiplexedConnectionContext
{
    public override string ConnectionId
    {
        get => inner.ConnectionId;
        set => inner.ConnectionId = value;
    }

    public override IDictionary<object, object?> Items
    {
        get => inner.Items;
        set => inner.Items = value;
    }

    public override IFeatureCollection Features => inner.Features;

    public override CancellationToken ConnectionClosed => inner.ConnectionClosed;

    public override EndPoint? LocalEndPoint => inner.LocalEndPoint;

    public override EndPoint? RemoteEndPoint => inner.RemoteEndPoint;

    public override async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        var stream = await inner.AcceptAsync(cancellationToken);

        // Streams in one direction control the connection, and last as long as it does.
        if (stream?.Features.GetRequiredFeature<IStreamDirectionFeature>().CanWrite == true)
            onRequestStream(stream);
        return stream;
    }

    public override ValueTask<ConnectionContext> ConnectAsync(
        IFeatureCollection? features = null,
        CancellationToken cancellationToken = default
    ) => inner.ConnectAsync(features, cancellationToken);

    public override void Abort() => inner.Abort();

    public override void Abort(ConnectionAbortedException abortReason) => inner.Abort(abortReason);
}
