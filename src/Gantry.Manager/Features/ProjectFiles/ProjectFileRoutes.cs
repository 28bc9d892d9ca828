using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.ProjectFiles;

/// <summary>The route by which clients upload the files that a stack mounts. No route returns them.</summary>
internal sealed class ProjectFileRoutes(ProjectFileStore files) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/stacks/{name}/chunks",
            new RouteMetadata(
                AccessLevel.Write,
                "Stores the chunks that the plan of a deploy lists as missing. They are deleted unless a deploy uses them within 15 minutes."
            )
            {
                Request = typeof(ChunkUploadRequest),
                Response = typeof(ChunkUploadResponse),
            },
            UploadAsync
        );

    private async Task<ApiResponse> UploadAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A chunk");
        var chunks = request.Read(ApiJsonContext.Default.ChunkUploadRequest).Chunks;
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
        return ApiResponse.FromJson(new ChunkUploadResponse(digests), ApiJsonContext.Default.ChunkUploadResponse);
    }
}
