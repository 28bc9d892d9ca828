// Without validatorUrl: null, the page would send the address of the document to swagger.io.
SwaggerUIBundle({ url: "/openapi/v1.json", dom_id: "#swagger-ui", deepLinking: true, validatorUrl: null });
