using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>The route by which clients upload the files that a stack mounts. No route returns them.</summary>
internal sealed class ProjectFileRoutes(ProjectFileStore files) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            StackApi.UploadChunks,
            new RouteMetadata(
                AccessLevel.Write,
                "Stores the chunks that the plan of a deploy lists as missing. They are deleted unless a deploy uses them within 15 minutes."
            ),
            UploadAsync
        );

    private async Task<ChunkUploadResponse> UploadAsync(MutatingApiRequest<ChunkUploadRequest> request)
    {
        request.RejectPrecondition("A chunk");
        var chunks = request.ReadBody().Chunks;
        if (
            chunks.Count is 0 or > ProjectTree.MaxFiles
            || chunks.Any(chunk => chunk?.Length is not (> 0 and <= ProjectFile.ChunkBytes))
        )
            throw ApiProblemFactory.CreateInvalidRequest(
                $"Send 1 to {ProjectTree.MaxFiles} chunks of 1 to {ProjectFile.ChunkBytes} bytes each."
            );

        List<string> digests = [.. chunks.Select(chunk => ProjectFile.ComputeDigest(chunk))];
        if (!request.IsDryRun)
            await files.AddPackAsync(
                request.Http.GetRouteText("name"),
                ChunkPacks.CreatePack(digests.Zip(chunks)),
                request.Aborted
            );
        return new ChunkUploadResponse(digests);
    }
}
