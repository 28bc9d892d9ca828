using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>When a deploy resolves image tags to digests.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ImageTagResolutionMode>))]
public enum ImageTagResolutionMode
{
    Unrecognized = -1,

    /// <summary>When an image's name in the file changes: the first node that pulls it determines the digest.</summary>
    Changed,

    /// <summary>At every deploy, by asking the registries.</summary>
    Always,

    /// <summary>Never: each node runs the image that it has under this name.</summary>
    Never,
}
