using Grpc.Core;
using Grpc.Health.V1;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace Gantry.Manager.Transport.Grpc;

/// <summary>The standard health service. A manager is serving while it leads or reaches the leader.</summary>
internal sealed class GrpcHealthService(Func<bool> hasLeader, TimeProvider time, CancellationToken stopping)
    : Health.HealthBase
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        GetStatus(request) is not ServingStatus.ServiceUnknown and var status
            ? Task.FromResult(new HealthCheckResponse { Status = status })
            : throw new RpcException(new Status(StatusCode.NotFound, $"Unknown service '{request.Service}'."));

    public override async Task Watch(
        HealthCheckRequest request,
        IServerStreamWriter<HealthCheckResponse> responseStream,
        ServerCallContext context
    )
    {
        var sent = ServingStatus.Unknown;
        while (!stopping.IsCancellationRequested && !context.CancellationToken.IsCancellationRequested)
        {
            if (GetStatus(request) is var status && status != sent)
                await responseStream.WriteAsync(new() { Status = sent = status }, context.CancellationToken);
            await Task.Delay(PollInterval, time, CancellationToken.None);
        }
    }

    private ServingStatus GetStatus(HealthCheckRequest request) =>
        request.Service.Length > 0 && request.Service != ControlServiceBinder.Service.FullName
            ? ServingStatus.ServiceUnknown
        : hasLeader() ? ServingStatus.Serving
        : ServingStatus.NotServing;
}
