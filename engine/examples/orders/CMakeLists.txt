cmake_minimum_required(VERSION 3.18)
project(orders CXX)

find_package(halo-engine 0.7 CONFIG REQUIRED)
find_package(Boost 1.81 CONFIG REQUIRED)
find_path(FLATBUFFERS_INCLUDE_DIR flatbuffers/flatbuffers.h REQUIRED)
find_program(FLATC flatc REQUIRED)

add_custom_command(OUTPUT orders_generated.h DEPENDS orders.fbs
  COMMAND ${FLATC} --cpp --gen-object-api --reflect-names
          ${CMAKE_CURRENT_SOURCE_DIR}/orders.fbs VERBATIM)

add_executable(orders main.cc orders_generated.h)
target_include_directories(orders PRIVATE ${CMAKE_CURRENT_BINARY_DIR} ${FLATBUFFERS_INCLUDE_DIR})
target_link_libraries(orders PRIVATE halo::engine Boost::headers)
